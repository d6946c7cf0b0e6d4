apiVersion: v2
name: pgmesh
description: PostgreSQL with automatic failover that does not depend on the API server
version: 0.5.0
appVersion: "0.5"
kubeVersion: ">=1.30.0-0"
