{{/* Stops with a list of the error, its detail and a hint. */}}
{{- define "pgmesh.refuse" -}}
{{- fail (printf "%s\nDETAIL:  %s\nHINT:  %s" (index . 0) (index . 1) (index . 2)) }}
{{- end }}

{{/* "helm lint" goes on after a failure, so every template also renders nothing without a cluster. */}}
{{- define "pgmesh.checkGenerated" -}}
{{- if not (and .Values.cluster .Values.members (or .Values.hostsToken .Values.existingSecrets)) }}
{{- include "pgmesh.refuse" (list "the values do not describe a pgmesh cluster" "The chart needs the members and keys that \"pgmesh init\" generates." "Run \"pgmesh init --kubernetes\", and pass the values.yaml that it writes.") }}
{{- end }}
{{- end }}

{{- define "pgmesh.checkValues" -}}
{{- if ne .Values.namespace .Release.Namespace }}
{{- include "pgmesh.refuse" (list (printf "cluster %q was created for namespace %q" .Values.cluster .Values.namespace) "The namespace is part of the members' addresses." (printf "Pass --namespace %s." .Values.namespace)) }}
{{- end }}
{{- if ne .Values.cluster .Release.Name }}
{{- include "pgmesh.refuse" (list (printf "release %q is not named after cluster %q" .Release.Name .Values.cluster) "pgmesh finds the release by the cluster's name." (printf "Name the release %s." .Values.cluster)) }}
{{- end }}
{{- if not .Values.image }}
{{- include "pgmesh.refuse" (list "no image is specified" "pgmesh does not publish a container image." "Build one with \"make container\", push it to your registry, and set the value \"image\".") }}
{{- end }}
{{- range $path, $_ := .Files.Glob "**.key" }}
{{- include "pgmesh.refuse" (list (printf "the chart's directory contains the key file %q" $path) "Helm stores every file of the chart's directory in Kubernetes, which would expose the key." "Move the cluster's directory out of the chart.") }}
{{- end }}
{{- $all := list .Values.settings .Values.database.settings .Values.port.settings }}
{{- range $name, $member := .Values.members }}
{{- if has $name (list "rw" "ro") }}
{{- include "pgmesh.refuse" (list (printf "member name %q is reserved" $name) (printf "The chart creates a Service named %s-%s." $.Values.cluster $name) "Create the cluster with another name for this member.") }}
{{- end }}
{{- if not (or $member.external $member.files $.Values.existingSecrets) }}
{{- include "pgmesh.refuse" (list (printf "member %q has no keys" $name) "A member cannot be added by editing the values." "Use \"pgmesh member add --kubernetes\".") }}
{{- end }}
{{- $all = append $all ($member.settings | default dict) }}
{{- end }}
{{- range $settings := $all }}
{{- range list "member" "listen" "relay_listen" "http_listen" "http_tls_cert" "pg_port" "data_dir" "state_dir" "control_socket" "cluster_file" "key_file" "user" "local_port" "local_port_replicas" "local_port_listen" "keep_wal" }}
{{- if hasKey $settings . }}
{{- include "pgmesh.refuse" (list (printf "option %q cannot be set in this chart" .) "The chart's Services, probes and volumes depend on it." "Remove it from the values.") }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* The wrong file would replace the members' keys, or delete a member's pod without regard to the disruption budget. */}}
{{- define "pgmesh.checkInstalled" -}}
{{- range $name, $member := .Values.members }}
{{- if and (not $member.external) $member.files }}
{{- $installed := lookup "v1" "Secret" $.Release.Namespace (printf "%s-%s" $.Values.cluster $name) | dig "data" "cluster" "" }}
{{- if and $installed (ne $installed (get $member.files "cluster")) }}
{{- include "pgmesh.refuse" (list (printf "the values belong to another cluster named %q" $.Values.cluster) (printf "The cluster file of member %q differs from the installed one." $name) "Use the values.yaml that this cluster was installed with.") }}
{{- end }}
{{- end }}
{{- end }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
{{- $labels := .spec.selector.matchLabels | default dict }}
{{- $name := get $labels "pgmesh/member" }}
{{- if and (eq (get $labels "pgmesh/cluster") $.Values.cluster) (not (hasKey $.Values.members $name)) }}
{{- include "pgmesh.refuse" (list (printf "member %q is missing from the values" $name) "Upgrading with these values would delete the member's pod." (printf "Use the current values.yaml. If the member has been removed, set members.%s.external to true." $name)) }}
{{- end }}
{{- end }}
{{- end }}

{{/* Anti-affinity gives each member a node of its own, so a layout that survives any site also survives any node. */}}
{{- define "pgmesh.checkLayout" -}}
{{- $votes := dict }}{{ $voters := 0 }}{{ $databaseSites := dict }}
{{- range .Values.members }}
{{- if .votes }}
{{- $voters = add1 $voters }}
{{- $_ := set $votes .site (add1 (get $votes .site | default 0)) }}
{{- end }}
{{- if eq .role "database" }}{{ $_ := set $databaseSites .site true }}{{ end }}
{{- end }}
{{- $hint := "Use at least three sites; one site can be a witness outside Kubernetes. If you have only one zone, set siteLabel to a node label that identifies racks or nodes. If you do not need high availability, set development to true." }}
{{- if lt (len $databaseSites) 2 }}
{{- include "pgmesh.refuse" (list "the loss of one site would stop the cluster" "All database servers are in the same site." $hint) }}
{{- end }}
{{- if lt (len $votes) 3 }}
{{- include "pgmesh.refuse" (list "the loss of one site would stop the cluster" "The voters are in fewer than three sites." $hint) }}
{{- end }}
{{- range $site, $count := $votes }}
{{- if and (ne $.Values.rule "sites") (ge (mul 2 $count) $voters) }}
{{- include "pgmesh.refuse" (list "the loss of one site would stop the cluster" (printf "Site %q has %d of the %d votes." $site $count $voters) "Give every site fewer than half of the votes.") }}
{{- end }}
{{- end }}
{{- end }}
