apiVersion: v2
name: pgmesh
description: PostgreSQL with automatic failover that does not depend on the API server
version: 0.7.0
appVersion: "0.7"
kubeVersion: ">=1.30.0-0"
