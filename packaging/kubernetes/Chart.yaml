apiVersion: v2
name: pgmesh
description: PostgreSQL with automatic failover that does not depend on the API server
version: 0.6.0
appVersion: "0.6"
kubeVersion: ">=1.30.0-0"
