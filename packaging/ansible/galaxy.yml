---
namespace: pgmesh
name: cluster
version: 0.7.0 # This follows VERSION in the Makefile. An installation from Git reads it here.
readme: README.md
description: A PostgreSQL cluster under pgmesh, with TLS, backups and application hosts
authors:
  - pgmesh contributors
license:
  - PostgreSQL
repository: https://example.org/pgmesh
tags:
  - database
  - postgresql
dependencies:
  community.crypto: ">=2.14.0"
  community.postgresql: ">=2.4.2"
