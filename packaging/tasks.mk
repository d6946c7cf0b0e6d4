# The tasks that make packages and images. The Makefile includes this file.

##@ Packages and images
.PHONY: deb ansible collection rpm portable arm64 repo release container appliance

deb: ## Debian packages, in build/deb/
	$(Q)packaging/install-deps.sh package
	$(Q)packaging/deb/build.sh $(BUILDDIR)/deb

ansible: ## the packages that the Ansible role needs, in build/deb/; also installs Ansible and the pgmesh command here
	@echo 'Step 1 of 3: installing the build tools, the libraries and Ansible'
	$(Q)packaging/install-deps.sh play
	@echo 'Step 2 of 3: building the packages'
	$(Q)FOR_PLAY=1 packaging/deb/build.sh $(BUILDDIR)/deb
	@echo 'Step 3 of 3: installing the pgmesh command'
	$(Q)$$([ "$$(id -u)" = 0 ] || echo sudo) apt-get install --yes --reinstall --no-remove --no-install-recommends \
	    $(abspath $(BUILDDIR))/deb/pgmesh_*.deb

collection: ## the Ansible collection, as a file for ansible-galaxy in build/
	$(Q)packaging/install-deps.sh control
	$(Q)packaging/collection.sh $(BUILDDIR)

rpm: ## rpm packages for EL 9 and 10, and a source rpm, in build/rpm/
	$(Q)packaging/install-deps.sh package
	$(Q)packaging/rpm/build.sh $(BUILDDIR)/rpm

portable: rpm ## those, and packages for Ubuntu 22.04 and later in build/portable/deb/
	$(Q)PORTABLE=1 packaging/deb/build.sh $(BUILDDIR)/portable/deb

arm64: ## Debian packages for arm64, in build/arm64/deb/
	$(Q)packaging/install-deps.sh arm64
	$(Q)packaging/arm64.sh build

repo: ## all these packages, as a signed repository for apt and dnf in build/repo/; REPO_URL=https://... says where hosts will find it
	$(Q)packaging/install-deps.sh repo
	$(Q)packaging/repo.sh --check '$(REPO_URL)'
	$(Q)packaging/deb/build.sh $(BUILDDIR)/deb
	+$(Q)if command -v micromamba >/dev/null; then $(MAKE) --no-print-directory portable; \
	    else echo 'make: WARNING:  the packages for Ubuntu and EL are not built, because micromamba is not installed' >&2; fi
	$(Q)packaging/repo.sh '$(REPO_URL)' $(BUILDDIR)/repo $(BUILDDIR)/deb/*.deb $(BUILDDIR)/portable/deb/*.deb $(BUILDDIR)/rpm/*.rpm \
	    $(wildcard $(BUILDDIR)/arm64/deb/pgmesh*_arm64.deb)

release: ## everything to publish, from the tag of this version, in build/release/; needs REPO_URL and REPO_KEY
	$(Q)packaging/install-deps.sh release
	$(Q)packaging/release.sh '$(or $(TAG),v$(VERSION))' '$(REPO_URL)' $(BUILDDIR)/release

container: ## the image for databases and witnesses, for podman or docker to build, in build/container/
	$(Q)packaging/install-deps.sh package
	$(Q)packaging/deb/build.sh $(BUILDDIR)/deb
	$(Q)packaging/container/build.sh $(BUILDDIR)/container $(BUILDDIR)/deb

appliance: ## the witness as a bootable image and an OCI image, in build/appliance/
	$(Q)packaging/install-deps.sh appliance
	+$(Q)$(MAKE) --no-print-directory $(B)/pgmesh-witness $(B)/pgmesh
	$(Q)packaging/appliance/build.sh $(BUILDDIR)/appliance
