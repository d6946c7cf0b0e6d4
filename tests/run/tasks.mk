# The tasks that try and test pgmesh. The Makefile includes this file, and has the rules that build.

##@ Try and measure
.PHONY: demo bench

# Build after the installation, in a fresh make: this one asked pkg-config before it.
demo: ## a cluster on this machine, a failover, and the proof that nothing was lost
	$(Q)packaging/install-deps.sh demo
	+$(Q)$(MAKE) --no-print-directory $(if $(filter -j%,$(MAKEFLAGS)),,-j$$(nproc)) UNIT_SRC= FUZZ_SRC= \
	    $(addprefix $(B)/,pgmesh-node pgmesh-guard pgmesh-witness pgmesh pgmesh-port live/writer live/checker live/jq_start.so)
	$(Q)tests/live/demo.sh

bench: ## measures outages, footprint and price, beside Patroni
	$(Q)packaging/install-deps.sh bench
	+$(Q)$(MAKE) --no-print-directory all live-build bench-build
	$(Q)tests/bench/run.sh

##@ Test runs
.PHONY: check check-area check-more check-deep check-long check-platforms

check: ## installs what is missing, builds, and runs the tests that every change must pass
	+$(Q)MAKE='$(MAKE)' tests/run/check.sh

check-area: ## lint of the changed files, and the tests of one area: AREA=backup
	+$(Q)MAKE='$(MAKE)' tests/run/check.sh area '$(AREA)'

check-more: ## lint, mutants, Debian packages, all other live tests, sanitizers, PostgreSQL 18, Debian 13
	+$(Q)MAKE='$(MAKE)' tests/run/check.sh more

check-deep: ## more seeds, the full models, portable packages, the deep live tests, and the last release as a test
	+$(Q)MAKE='$(MAKE)' tests/run/check.sh deep

check-long: ## the longest live tests, more seeds of the simulator, the full model
	+$(Q)MAKE='$(MAKE)' tests/run/check.sh long

check-platforms: ## booted hosts, other releases of Debian and PostgreSQL, containers, Kubernetes, Ansible, the appliance, migrations
	+$(Q)MAKE='$(MAKE)' tests/run/check.sh platforms

##@ Static checks
.PHONY: layers lint format model

layers: ## the layers: who includes whom, and what the core wants from the linker
	+$(Q)MAKE='$(MAKE)' tests/layers.sh

lint: LINT_SERVER = $(shell packaging/pg-configs.sh | { read -r _ program && echo -idirafter $$($$program --includedir-server); })
lint: ## clang-format, clang-tidy and shellcheck on files that the released version does not have (FILES='a.c b.sh': those alone)
	$(Q)packaging/install-deps.sh lint
	$(Q)LINT_CFLAGS='$(call cflags_of,$(NEEDED) check) $(LINT_SERVER)' tests/static/lint.sh $(FILES)

format: ## clang-format over the C sources that lint checks
	$(Q)packaging/install-deps.sh format
	$(Q)find policy mesh node witness tests -name '*.[ch]' | grep -vxFf tests/lint-exempt.txt | xargs -r clang-format-22 -i

model: ## model checker (spin): the protocol in a small scope, exhaustively; and each rule left out
	$(Q)tests/model/run.sh

##@ Tests on real servers
.PHONY: live life soak runbooks migrate-test page-test

live: ## tests with real PostgreSQL servers
	$(Q)packaging/install-deps.sh test
	+$(Q)$(MAKE) --no-print-directory all live-build bench-build next
	$(Q)tests/live/run.sh && tests/live/life.sh --each

life: ## a real cluster lives through random steps, and what pgmesh says is judged; LIFE='--seed 7' passes options
	$(Q)packaging/install-deps.sh test
	+$(Q)$(MAKE) --no-print-directory all live-build
	$(Q)tests/live/life.sh $(LIFE)

soak: ## faults by the hour
	$(Q)packaging/install-deps.sh demo
	+$(Q)$(MAKE) --no-print-directory all live-build sim-build
	$(Q)tests/run/soak.sh

runbooks: ## docs/runbooks as they stand, on real servers
	$(Q)packaging/install-deps.sh test
	+$(Q)$(MAKE) --no-print-directory all live-build
	$(Q)tests/live/runbooks.sh

migrate-test: ## docs/start/migrate.md and move.md as they stand, with Debian's Patroni and repmgr
	$(Q)packaging/install-deps.sh peers
	+$(Q)$(MAKE) --no-print-directory all live-build
	$(Q)tests/live/run.sh migrate

page-test: ## the page in a headless browser: recorded states, then a real cluster
	$(Q)packaging/install-deps.sh page
	+$(Q)$(MAKE) --no-print-directory all live-build
	$(Q)tests/page/run.sh
	$(Q)tests/page/live.sh

##@ Tests of packages and images
.PHONY: arm64-test release-test packages-check packages-test story-test ansible-test ansible-example-test ansible-story-test container-test kube-test appliance-test

arm64-test: ## unit tests under QEMU's user mode, and a witness there that votes in a mesh with members of this machine
	$(Q)packaging/install-deps.sh arm64
	+$(Q)$(MAKE) --no-print-directory all live-build
	$(Q)packaging/arm64.sh run make -j2 unit-build
	$(Q)packaging/arm64.sh run make unit-run
	$(Q)packaging/arm64.sh programs
	$(Q)tests/packages/test-arm64.sh

release-test: ## builds a release twice, compares the bytes, and opens it with podman, Helm and GnuPG
	$(Q)packaging/install-deps.sh release
	$(Q)packaging/install-deps.sh container
	$(Q)tests/packages/test-release.sh

packages-check: ## builds the packages, reads and installs them in a clean root
	$(Q)packaging/install-deps.sh repo
	$(Q)tests/packages/test-container-sources.sh
	$(Q)tests/packages/test-packages.sh

packages-test: ## boots hosts with systemd: install, upgrade under writes, purge, adopt; and the rpm as far as Debian can
	$(Q)packaging/install-deps.sh repo
	+$(Q)$(MAKE) --no-print-directory all live-build
	$(Q)tests/packages/test-booted.sh
	$(Q)tests/packages/test-pgbouncer.sh
	$(Q)tests/packages/test-adopted.sh
	$(Q)tests/packages/test-upgrade.sh
	$(Q)tests/packages/test-rpm.sh

story-test: ## the manual's pages, typed one after another on one cluster of booted hosts, under writes
	$(Q)packaging/install-deps.sh repo
	+$(Q)$(MAKE) --no-print-directory live-build
	$(Q)tests/packages/test-story.sh

ansible-test: ## the Ansible role makes a production cluster on hosts that boot Debian
	$(Q)packaging/install-deps.sh ansible
	+$(Q)$(MAKE) --no-print-directory all live-build
	$(Q)tests/live/run.sh test_role_keys.sh test_role_cluster.sh
	$(Q)tests/packages/test-ansible.sh

ansible-example-test: ## the example inventory on Debian 13, with backups in S3: created, repaired and rebuilt
	$(Q)packaging/install-deps.sh package
	+$(Q)$(MAKE) --no-print-directory live-build
	$(Q)tests/packages/test-ansible-example.sh

ansible-story-test: ## the Ansible role edits a cluster under writes: settings, certificates, hosts and an upgrade
	$(Q)packaging/install-deps.sh ansible
	+$(Q)$(MAKE) --no-print-directory live-build
	$(Q)tests/packages/test-ansible-story.sh

container-test: container ## a cluster of containers: made, joined, its primary's container killed under writes
	$(Q)packaging/install-deps.sh container
	+$(Q)$(MAKE) --no-print-directory all live-build
	$(Q)tests/packages/test-container.sh

kube-test: container ## the Helm chart in a real Kubernetes: its guide, and lost pods, nodes and volumes under writes
	$(Q)packaging/install-deps.sh test
	+$(Q)$(MAKE) --no-print-directory all live-build
	$(Q)PG=17 packaging/container/build.sh $(BUILDDIR)/container/17 $(BUILDDIR)/deb
	$(Q)PG='17 18' packaging/container/build.sh $(BUILDDIR)/container/17-18 $(BUILDDIR)/deb
	$(Q)tests/kube/chart.sh
	$(Q)KUBE_IMAGE=$(abspath $(BUILDDIR))/container/root.tar tests/kube/run.sh

appliance-test: appliance ## boots it (software emulation) as a voter of a real mesh, and cuts its power
	+$(Q)$(MAKE) --no-print-directory all live-build
	$(Q)tests/packages/test-appliance.sh
	$(Q)tests/packages/test-appliance-wal.sh
	$(Q)tests/packages/test-appliance-faults.sh
	$(Q)tests/packages/test-appliance-upgrade.sh
