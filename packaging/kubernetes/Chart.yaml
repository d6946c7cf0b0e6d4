apiVersion: v2
name: pgmesh
description: PostgreSQL with automatic failover that does not depend on the API server
version: 0.2.0
kubeVersion: ">=1.30.0-0"
