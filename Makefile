# pgmesh: everything is built from here, without a configure step. `make help` lists the targets.
#
# What one may set, on the command line or in the environment:
#
#   NEXT=1                  the test build that stands for the next version of the protocol, in build/next/
#   SAN=address,undefined   a flavour of its own, in build/san-address-undefined/; the plain one is build/default/
#   WERROR=0                warnings do not stop the build
#   V=1                     show the commands
#   CC, CFLAGS, LDFLAGS, HARDEN, BUILDDIR, PREFIX, DESTDIR
#   AR, PKG_CONFIG, EMULATOR   for another processor: its tools, and what runs programs of it (qemu-aarch64)
#   UNITDIR, SYSUSERSDIR, TMPFILESDIR   `make install` puts systemd's files there; empty: nowhere
#   PG_CONFIG, PKGLIBDIR    the PostgreSQL that the commit library is built for, and where it is installed
#   RESUME=1                a check does not repeat what has passed with the same sources
#   SIM_SECONDS, SIM_SEEDS, FUZZ_SECONDS
#
# A new source file in one of the directories below is found by itself. Includes are written from the
# repository's root. A test in tests/unit/ or tests/fuzz/ that needs more than the core says so in a line of
# its own, for example:   // LINK: node/pg/state/pg_config.c

# The programs, the manual pages and the packages all take their version from here.
VERSION      := 0.7

BUILDDIR     ?= build
SAN          ?=
NEXT         ?=
WERROR       ?= 1
PKG_CONFIG   ?= pkg-config
PG_CONFIG    ?= pg_config
EMULATOR     ?=
PREFIX       ?= /usr/local
BINDIR       ?= $(PREFIX)/bin
DOCDIR       ?= $(PREFIX)/share/doc/pgmesh
SHAREDIR     ?= $(PREFIX)/share/pgmesh
MANDIR       ?= $(PREFIX)/share/man
BASHDIR      ?= $(PREFIX)/share/bash-completion/completions
ZSHDIR       ?= $(PREFIX)/share/zsh/site-functions
UNITDIR      ?=
SYSUSERSDIR  ?=
TMPFILESDIR  ?=
SIM_SECONDS  ?= 120
SIM_SEEDS    ?= 1000000
FUZZ_SECONDS ?= 60

comma   := ,
space   := $() $()
FLAVOUR := $(if $(NEXT),next,$(if $(SAN),san-$(subst $(comma),-,$(SAN)),default))
B       := $(BUILDDIR)/$(FLAVOUR)
Q       := $(if $(V),,@)
say      = @printf '  %-5s %s\n' '$(1)' '$(2)'

MAKEFLAGS += --no-builtin-rules
.SUFFIXES:
.DELETE_ON_ERROR:
.DEFAULT_GOAL := all

# The scripts look for what was built here, and run it.
export PGMESH_BUILD := $(B)
export EMULATOR

# ---- sources, ring by ring ----------------------------------------------------------------------------------

below = $(sort $(shell find $(1) -name '*.c'))

CORE_SRC    := $(call below,policy mesh/wire mesh/core mesh/hosts)
IO_SRC      := $(call below,mesh/io)
GUARD_SRC   := $(call below,node/guard) node/fence/fence_shutdown.c node/fence/watchdog.c
FENCE_SRC   := $(filter-out $(GUARD_SRC),$(call below,node/fence))
NODE_SRC    := $(wildcard node/*.c) $(FENCE_SRC) $(call below,node/connect node/routing node/pg) node/port/protocol.c
PORT_SRC    := $(call below,node/port)
WITNESS_SRC := $(wildcard witness/*.c)
INSPECT_SRC := $(call below,mesh/cli)
HTTP_SRC    := $(call below,mesh/http)
# Application hosts route as observers do, by the same files.
HOSTS_SRC   := $(call below,node/hosts) node/connect/databases.c node/connect/pg_link.c node/connect/port_test.c \
               node/port/protocol.c $(filter-out %observer.c %/promote_program.c,$(call below,node/routing))
# The simulator runs the agent's and the guard's own decisions, and imitates only their actions.
SIM_SRC     := $(wildcard tests/sim/*.c tests/sim/*/*.c node/pg/plan/*.c) node/guard/guard_judge.c
SIM_CORE    := $(filter-out mesh/wire/sign.c mesh/wire/wire_hosts.c mesh/hosts/%,$(CORE_SRC))
UNIT_SRC    := $(filter-out tests/unit/support/%,$(call below,tests/unit))
FUZZ_SRC    := $(wildcard tests/fuzz/fuzz_*.c tests/fuzz/*/fuzz_*.c)
LIVE_SRC    := $(filter-out %/acklog.c %/test_hand.c,$(wildcard tests/live/programs/*.c))

object = $(patsubst %.c,$(B)/obj/%.o,$(1))

# ---- libraries ----------------------------------------------------------------------------------------------

# msgpack-c is called msgpack on Debian 12 and EPEL 9, msgpack-c on later systems.
MSGPACK := $(shell $(PKG_CONFIG) --exists msgpack-c 2>/dev/null && echo msgpack-c || echo msgpack)

NEEDED := libzmq libczmq libsodium libpq libcrypto jansson libmicrohttpd gnutls libcurl $(MSGPACK)

cflags_of = $(shell $(PKG_CONFIG) --cflags $(1) 2>/dev/null)
libs_of   = $(shell $(PKG_CONFIG) --libs $(1) 2>/dev/null)

MSGPACK_LIBS := $(call libs_of,$(MSGPACK))
MESH_CFLAGS  := $(call cflags_of,libsodium $(MSGPACK))
IO_CFLAGS    := $(call cflags_of,libzmq libsodium jansson)
IO_LIBS      := $(call libs_of,libzmq libsodium jansson $(MSGPACK))
HTTP_CFLAGS  := $(call cflags_of,libmicrohttpd gnutls libcurl)
HTTP_LIBS    := $(call libs_of,libmicrohttpd gnutls libcurl)
CZMQ_LIBS    := $(call libs_of,libczmq)
PQ_CFLAGS    := $(call cflags_of,libpq libcrypto)
PQ_LIBS      := $(call libs_of,libpq libcrypto)
CHECK_CFLAGS := $(call cflags_of,check)
CHECK_LIBS   := $(call libs_of,check)

# ---- flags --------------------------------------------------------------------------------------------------

# clang 22 is accepted beside GCC 16, because only it has libFuzzer.
COMPILER := $(shell echo '__GNUC__ __clang_major__' | $(CC) -E -P - 2>/dev/null | awk '$$2 + 0 >= 22 { print "clang" } $$1 >= 16 { print "gcc" }')

# Unions are compared and sent as bytes, but by default GCC clears only the member that an initializer names.
LANGUAGE := -std=gnu23 $(if $(filter gcc,$(COMPILER)),-fzero-init-padding-bits=all)

WARNINGS := -Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wvla -Wno-format-truncation $(if $(filter-out 0,$(WERROR)),-Werror)
CFLAGS   ?= -O2 -g
HARDEN   ?= $(if $(SAN),,-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2 -fstack-protector-strong -fstack-clash-protection)

# clang's libFuzzer brings a main(), so `fuzzer` itself is named only where a fuzz target is linked.
SANITIZERS := $(subst $(space),$(comma),$(patsubst fuzzer,fuzzer-no-link,$(subst $(comma), ,$(SAN))))
SANITIZE   := $(if $(SAN),-fsanitize=$(SANITIZERS) -fno-sanitize-recover=all)

# The system's libasan may belong to an older GCC, and has the same name.
RUNTIMES   := $(if $(and $(SAN),$(filter gcc,$(COMPILER))),-static-libasan -static-libubsan -static-libtsan)

# Every flavor and every clone compiles the same files again.  Paths are relative, so clones can share their objects.
CCACHE ?= $(shell command -v ccache)
export CCACHE_NOHASHDIR := 1
# It takes the list of what was read from the compiler. That saves a run of the preprocessor, and covers #embed.
export CCACHE_DEPEND := 1

# -I. and nothing but: an include names its ring.
COMPILE = $(CCACHE) $(CC) $(LANGUAGE) -D_GNU_SOURCE= $(CFLAGS) -fPIE -fno-omit-frame-pointer $(WARNINGS) $(HARDEN) $(SANITIZE) $(CPPFLAGS) $(if $(NEXT),-DPGMESH_PROTOCOL_NEXT) -I. --embed-dir=. -MD -MP
LINK    = $(CC) $(CFLAGS) -fPIE -pie $(SANITIZE) $(RUNTIMES) -Wl,-z,relro -Wl,-z,now -Wl,--build-id -Wl,--as-needed $(LDFLAGS)

TELLS_VERSION := -DPGMESH_VERSION='"$(VERSION)"'

# What a directory's sources may see beyond the root and the system: the core has no threads and no libpq.
FLAGS_mesh/wire    := $(MESH_CFLAGS)
FLAGS_mesh/core    := $(TELLS_VERSION)
FLAGS_mesh/io      := -pthread $(IO_CFLAGS) $(TELLS_VERSION)
FLAGS_mesh/cli     := -pthread $(IO_CFLAGS) $(TELLS_VERSION)
FLAGS_mesh/http    := -pthread $(IO_CFLAGS) $(HTTP_CFLAGS) $(TELLS_VERSION)
FLAGS_node         := -pthread $(IO_CFLAGS) $(PQ_CFLAGS) $(TELLS_VERSION)
FLAGS_node/hosts   := -pthread $(IO_CFLAGS) $(call cflags_of,libczmq) $(TELLS_VERSION)
FLAGS_witness      := -pthread $(IO_CFLAGS) $(TELLS_VERSION)
# A unit test takes longer to optimize than to run. The code that it tests is compiled as usual.
FLAGS_tests/unit   := -O0 -g1 -U_FORTIFY_SOURCE -pthread $(HTTP_CFLAGS) $(MESH_CFLAGS) $(IO_CFLAGS) $(PQ_CFLAGS) $(CHECK_CFLAGS)
FLAGS_tests/fuzz   := -pthread $(MESH_CFLAGS) $(IO_CFLAGS) $(PQ_CFLAGS) $(TELLS_VERSION)
FLAGS_tests/live   := $(PQ_CFLAGS)
FLAGS_tests/bench  := -pthread $(MESH_CFLAGS) $(IO_CFLAGS)

# A directory without flags of its own has those of the nearest directory above it.
flags_of = $(if $(filter .,$(1)),,$(or $(FLAGS_$(1)),$(call flags_of,$(patsubst %/,%,$(dir $(1))))))

# ---- programs -----------------------------------------------------------------------------------------------

PROGRAMS := $(addprefix $(B)/,pgmesh-node pgmesh-guard pgmesh-witness pgmesh pgmesh-http pgmesh-hosts pgmesh-port)

##@ Build and install
.PHONY: all
all: $(PROGRAMS) ## the programs, in build/default/

LIBCORE := $(B)/libcore.a
LIBIO   := $(B)/libio.a

$(LIBCORE): $(call object,$(CORE_SRC))
$(LIBIO): $(call object,$(IO_SRC))

$(B)/pgmesh-node: $(call object,$(NODE_SRC)) $(LIBIO) $(LIBCORE)
$(B)/pgmesh-node: LIBS = $(PQ_LIBS) $(IO_LIBS) -pthread

# The fence must work when nothing else does: no library but libc. From the archive it takes only what it
# names, and whatever wants libsodium or msgpack fails to link here.
$(B)/pgmesh-guard: $(call object,$(GUARD_SRC) $(FENCE_SRC) mesh/io/system/process_notify.c mesh/io/system/procfs.c \
    mesh/io/system/postmaster_pid.c) $(LIBCORE)
$(B)/pgmesh-guard: LIBS =

$(B)/pgmesh-witness: $(call object,$(WITNESS_SRC)) $(LIBIO) $(LIBCORE)
$(B)/pgmesh-witness: LIBS = $(IO_LIBS) -pthread

$(B)/pgmesh: $(call object,$(INSPECT_SRC)) $(LIBIO) $(LIBCORE)
$(B)/pgmesh: LIBS = $(IO_LIBS) -pthread

$(B)/pgmesh-http: $(call object,$(HTTP_SRC)) $(LIBIO) $(LIBCORE)
$(B)/pgmesh-http: LIBS = $(HTTP_LIBS) $(IO_LIBS) -pthread

$(B)/pgmesh-hosts: $(call object,$(HOSTS_SRC)) $(LIBIO) $(LIBCORE)
$(B)/pgmesh-hosts: LIBS = $(CZMQ_LIBS) $(PQ_LIBS) $(IO_LIBS) -pthread

# It parses what any local user sends, and outlives upgrades: libc only.
$(B)/pgmesh-port: $(call object,$(PORT_SRC))
$(B)/pgmesh-port: LIBS =

$(PROGRAMS): $(B)/sources
	$(call say,LINK,$@)
	$(Q)$(LINK) -o $@ $(filter %.o,$^) $(filter %.a,$^) $(LIBS)

# An archive is made anew each time, so that a source that went away leaves nothing behind in it.
$(LIBCORE) $(LIBIO): $(B)/sources
	$(call say,AR,$@)
	$(Q)rm -f $@ && $(AR) rcs $@ $(filter %.o,$^)

$(B)/obj/%.o: %.c $(B)/flags
	$(call say,CC,$<)
	$(Q)mkdir -p $(@D)
	$(Q)$(COMPILE) $(call flags_of,$(<D)) -c -o $@ $<

# Two stamps, touched only when their text changes: other flags rebuild all, another list of sources links anew.
$(B)/flags: TEXT = $(COMPILE) $(LINK) $(VERSION)
$(B)/sources: TEXT = $(CORE_SRC) $(IO_SRC) $(NODE_SRC) $(GUARD_SRC) $(WITNESS_SRC) $(INSPECT_SRC) $(HTTP_SRC) $(HOSTS_SRC) $(PORT_SRC) $(SIM_SRC)
$(B)/flags $(B)/sources: FORCE | libraries
	@mkdir -p $(@D)
	@printf '%s\n' '$(TEXT)' | cmp -s - $@ || printf '%s\n' '$(TEXT)' >$@

.PHONY: FORCE compiler libraries
compiler:
	@[ -n '$(COMPILER)' ] || { \
	    echo 'make: ERROR:  GCC 16 or later is required' >&2; \
	    echo "DETAIL:  \"$(CC) --version\" says: $$($(CC) --version 2>&1 | head -n 1)" >&2; \
	    echo 'HINT:  Set CC, or install it with packaging/gcc.sh.' >&2; exit 1; }
libraries: compiler
	@$(PKG_CONFIG) --exists $(NEEDED) 2>/dev/null || { \
	    echo 'make: ERROR:  a library or pkg-config itself is missing' >&2; \
	    echo 'DETAIL:  Needed are $(NEEDED).' >&2; \
	    echo 'HINT:  Run packaging/install-deps.sh build' >&2; exit 1; }

# ---- the commit library, which runs inside PostgreSQL ---------------------------------------------------------

# It is built apart from the programs, because it needs the server headers of one major version and nothing else.
ask_pg   = $(shell $(PG_CONFIG) $(1) 2>/dev/null)
LIBRARY  = $(B)/pg$(firstword $(subst ., ,$(word 2,$(call ask_pg,--version))))/pgmesh_commit.so
PKGLIBDIR ?= $(call ask_pg,--pkglibdir)

.PHONY: library install-library
library: compiler ## the commit library for the PostgreSQL of PG_CONFIG, in build/default/pgMAJOR/
	@[ -e '$(call ask_pg,--includedir-server)/postgres.h' ] || { \
	    echo 'make: ERROR:  could not find the server headers of PostgreSQL with "$(PG_CONFIG)"' >&2; \
	    echo 'HINT:  Install postgresql-server-dev-MAJOR or postgresqlMAJOR-devel, and set PG_CONFIG to its pg_config.' >&2; exit 1; }
	$(call say,LINK,$(LIBRARY))
	$(Q)mkdir -p $(dir $(LIBRARY))
	$(Q)$(CC) $(LANGUAGE) $(CFLAGS) $(WARNINGS) $(HARDEN) $(CPPFLAGS) -D_GNU_SOURCE -fwrapv -fno-strict-aliasing -I. \
	    -isystem '$(call ask_pg,--includedir-server)' -idirafter '$(call ask_pg,--includedir)' \
	    -fPIC -shared -Wl,-z,relro -Wl,-z,now -Wl,--build-id $(LDFLAGS) -o $(LIBRARY) node/preload/pg_commit_hold.c

# A running server has the old file mapped. install(1) unlinks it instead of overwriting it.
install-library: library ## the same, into that PostgreSQL's library directory below DESTDIR
	install -D -m 755 $(LIBRARY) '$(DESTDIR)$(PKGLIBDIR)/pgmesh_commit.so'

# ---- simulator: the core once more, with every safety rule removable -----------------------------------------

SIM     := $(B)/sim
SIM_OBJ := $(patsubst %.c,$(B)/sim-objs/%.o,$(SIM_SRC) $(SIM_CORE))

$(B)/sim-objs/%.o: %.c $(B)/flags
	$(call say,CC,$< (sim))
	$(Q)mkdir -p $(@D)
	$(Q)$(COMPILE) -O2 -DPGMESH_MUTANTS $(MESH_CFLAGS) $(IO_CFLAGS) -c -o $@ $<

# And once again as the version of the protocol to come, its names prefixed: a simulated cluster may run both.
$(B)/sim-next/%.o: %.c $(B)/flags
	$(call say,CC,$< (sim, next))
	$(Q)mkdir -p $(@D)
	$(Q)$(COMPILE) -O2 -DPGMESH_MUTANTS -DPGMESH_PROTOCOL_NEXT $(MESH_CFLAGS) -c -o $@ $<

$(B)/sim-next/core.o: $(SIM_CORE:%.c=$(B)/sim-next/%.o) $(B)/sources
	$(call say,LINK,$@)
	$(Q)ld -r -o $@.parts $(filter %.o,$^)
	$(Q)nm -g --defined-only $@.parts | awk 'NF == 3 && ($$3 !~ /^__/ || $$3 ~ /^__odr_asan/) {print $$3, "next_" $$3}' >$@.names
	$(Q)objcopy --redefine-syms=$@.names $@.parts $@

# The archives add the status reply and the forecast.  The reply reads the core, whose structs are larger here.
SIM_STATUS := $(patsubst %.c,$(B)/sim-objs/%.o,$(filter-out %_versions.c,$(wildcard mesh/io/status/status*.c)))

$(B)/sim-objs/libstatus.a: $(SIM_STATUS) $(B)/sources
	$(call say,AR,$@)
	$(Q)rm -f $@ && $(AR) rcs $@ $(filter %.o,$^)

$(SIM): $(SIM_OBJ) $(B)/sim-next/core.o $(B)/sim-objs/libstatus.a $(LIBIO) $(LIBCORE) $(B)/sources
	$(call say,LINK,$@)
	$(Q)$(LINK) -o $@ $(filter %.o,$^) $(filter %.a,$^) $(IO_LIBS) -pthread -lm

##@ Tests without servers
.PHONY: sim-build sim sim-scenarios sim-replay sim-seeds mutants
sim-build: $(SIM)

sim: sim-scenarios sim-replay ## simulator: narrated scenarios, then seeds for SIM_SECONDS
	$(Q)$(MAKE) --no-print-directory sim-seeds

sim-scenarios: $(SIM)
	$(SIM) --scenarios tests/sim/scenarios

sim-replay: $(SIM)
	$(SIM) --self-test

sim-seeds: $(SIM)
	$(SIM) --seeds $(SIM_SEEDS) --budget $(SIM_SECONDS) --jobs 0

mutants: $(SIM) ## simulator: each safety rule left out must be noticed
	PGMESH_SIM=$(SIM) tests/sim/mutants.sh $(SIM)

# ---- thousands of application hosts and their relays, with every rule removable -----------------------------

HERD     := $(B)/herd
HERD_OBJ := $(patsubst %.c,$(B)/sim-objs/%.o,$(wildcard tests/herd/*.c mesh/hosts/*.c) tests/sim/sign_sim.c)
$(HERD): $(HERD_OBJ) $(LIBCORE)
	$(call say,LINK,$@)
	$(Q)$(LINK) -o $@ $(filter %.o,$^) $(filter %.a,$^) $(MSGPACK_LIBS)

.PHONY: herd herd-build
herd-build: $(HERD)
herd: $(HERD) ## simulator of application hosts: how soon 10,000 of them know a new primary
	$(HERD) --rules
	$(HERD) --seeds 3

# ---- unit tests ---------------------------------------------------------------------------------------------

# What a test's LINK lines name, and libio when the test or one of those includes it.
# The sources are searched once, because a search for each test would add seconds to every make.
LINKS    := $(shell grep -r --include='*.c' '^// LINK:' tests | awk -F ':// LINK:' '{ n = split($$2, w, " "); for (i = 1; i <= n; i++) print $$1 "=" w[i] }')
IO_USERS := $(shell grep -rlE --include='*.c' '^[[:space:]]*.[[:space:]]*include "(mesh/io|node|witness|mesh/cli|mesh/http)/' policy mesh node witness tests)
linked    = $(wildcard $(patsubst $(1)=%,%,$(filter $(1)=%,$(LINKS))))
wants_io  = $(filter $(1),$(IO_USERS))

define test_binary # directory of the binary, source, more objects
$(B)/$(1)/$(basename $(notdir $(2))): $$(call object,$(2) $(call linked,$(2))) $(3) \
    $(if $(call wants_io,$(2) $(call linked,$(2))),$(LIBIO)) $(LIBCORE)
endef

# tests/unit mirrors the source tree, but the binaries share one directory, so their names must differ.
UNIT := $(addprefix $(B)/unit/,$(basename $(notdir $(UNIT_SRC))))
$(foreach source,$(UNIT_SRC),$(eval $(call test_binary,unit,$(source))))

$(UNIT): $(B)/unit/%: $(B)/flags
	$(call say,LINK,$@)
	$(Q)mkdir -p $(@D)
	$(Q)$(LINK) -o $@ $(filter %.o,$^) $(filter %.a,$^) $(CHECK_LIBS) $(PQ_LIBS) $(HTTP_LIBS) $(IO_LIBS) -pthread -lm

.PHONY: unit unit-build unit-run
unit-build: $(UNIT)
unit: unit-build ## unit tests
	$(Q)tests/run/unit.sh $(UNIT)
unit-run:
	$(Q)tests/run/unit.sh $(UNIT)

.PHONY: next next-test
ifeq ($(NEXT),)
next next-test: ## the members' programs as the next version of the protocol, in build/next/; the tests of two versions
	+$(Q)$(MAKE) --no-print-directory NEXT=1 $@
else
next: $(B)/pgmesh-node $(B)/pgmesh-guard $(B)/pgmesh-witness
next-test: $(B)/unit/test_version
	$(Q)tests/run/unit.sh $(B)/unit/test_version
endif

# ---- fuzzing: the corpus with any compiler, the hunt with clang's libFuzzer ------------------------------------

HUNT := $(findstring fuzzer,$(SAN))
FUZZ := $(addprefix $(B)/fuzz/,$(basename $(notdir $(FUZZ_SRC))))
$(foreach source,$(FUZZ_SRC),$(eval $(call test_binary,fuzz,$(source),$(if $(HUNT),,$$(call object,tests/fuzz/support/replay.c)))))

$(FUZZ): $(B)/fuzz/%: $(B)/flags
	$(call say,LINK,$@)
	$(Q)mkdir -p $(@D)
	$(Q)$(LINK) $(if $(HUNT),-fsanitize=$(SAN)) -o $@ $(filter %.o,$^) $(filter %.a,$^) $(PQ_LIBS) $(HTTP_LIBS) $(IO_LIBS) -pthread

# A target exports nothing but its one function, which no header declares.
$(FUZZ_SRC:%.c=$(B)/obj/%.o): FLAGS_tests/fuzz += -Wno-missing-prototypes

.PHONY: fuzz fuzz-corpus fuzz-build
fuzz-build: $(FUZZ)
ifeq ($(SAN),)
fuzz-corpus: ## fuzz targets over their stored inputs, under the sanitizers
	+$(Q)$(MAKE) --no-print-directory SAN=address,undefined fuzz-corpus
else
fuzz-corpus: $(FUZZ)
	$(Q)tests/run/fuzz.sh corpus $(FUZZ)
endif
ifeq ($(HUNT),)
fuzz: ## libFuzzer on every target, FUZZ_SECONDS each
	$(Q)packaging/install-deps.sh fuzz
	+$(Q)$(MAKE) --no-print-directory CC=clang-22 SAN=fuzzer,address,undefined WERROR=0 fuzz
else
fuzz: $(FUZZ)
	$(Q)tests/run/fuzz.sh hunt $(FUZZ_SECONDS) $(FUZZ)
endif

# ---- the client of the live tests, and what checks its log --------------------------------------------------------

LIVE := $(addprefix $(B)/live/,$(basename $(notdir $(LIVE_SRC))))
$(foreach source,$(LIVE_SRC),$(eval $(call test_binary,live,$(source))))

$(LIVE): $(B)/live/%: $(B)/flags
	$(call say,LINK,$@)
	$(Q)mkdir -p $(@D)
	$(Q)$(LINK) -o $@ $(filter %.o,$^) $(filter %.a,$^) $(PQ_LIBS) $(LIVE_LIBS)
$(B)/live/foe: LIVE_LIBS = $(IO_LIBS) -pthread

# Drives the PostgreSQL manager without the mesh. The archive lets it take from the node only what it calls.
$(B)/live/test_hand: $(call object,tests/live/programs/test_hand.c $(NODE_SRC)) $(LIBIO) $(LIBCORE)
	$(call say,LINK,$@)
	$(Q)mkdir -p $(@D) && rm -f $@.a && $(AR) rcs $@.a $(call object,$(NODE_SRC))
	$(Q)$(LINK) -o $@ $< $@.a $(LIBIO) $(LIBCORE) $(PQ_LIBS) $(IO_LIBS) -pthread
$(call object,tests/live/programs/test_hand.c): FLAGS_tests/live += -pthread $(IO_CFLAGS)

# Loaded into other programs: position independent, and with no library of its own.
PRELOADED := $(patsubst tests/live/preload/%.c,$(B)/live/%.so,$(wildcard tests/live/preload/*.c))
vpath %.c tests/live/preload
$(PRELOADED): $(B)/live/%.so: %.c $(B)/flags
	$(call say,LINK,$@)
	$(Q)mkdir -p $(@D)
	$(Q)$(CC) $(LANGUAGE) $(CFLAGS) $(WARNINGS) -fPIC -shared -o $@ $<

# ---- the load that the bench puts on a witness ----------------------------------------------------------------------------

BENCH_SRC := $(wildcard tests/bench/*.c)
BENCH     := $(patsubst tests/bench/%.c,$(B)/bench/%,$(BENCH_SRC))
$(foreach source,$(BENCH_SRC),$(eval $(call test_binary,bench,$(source))))

$(BENCH): $(B)/bench/%: $(B)/flags
	$(call say,LINK,$@)
	$(Q)mkdir -p $(@D)
	$(Q)$(LINK) -o $@ $(filter %.o,$^) $(filter %.a,$^) $(IO_LIBS) -pthread

.PHONY: bench-build
bench-build: $(BENCH)

.PHONY: live-build
live-build: $(LIVE) $(B)/live/test_hand $(if $(SAN),,$(PRELOADED))

# ---- housekeeping -------------------------------------------------------------------------------------------

##@ Build and install
.PHONY: install clean help
# What others read: Prometheus, Grafana, HAProxy, PgBouncer.
SHARED = $(patsubst packaging/%,%,$(wildcard packaging/prometheus/*.yml packaging/grafana/*.json packaging/haproxy/* packaging/pgbouncer/*))
MANUAL := README.md $(wildcard docs/*.md docs/*/*.md docs/images/*)
install: all man ## into DESTDIR, below PREFIX
	install -d $(DESTDIR)$(BINDIR) $(DESTDIR)$(DOCDIR)
	install -m 755 $(PROGRAMS) packaging/pgmesh-member packaging/pgmesh-pgbouncer $(DESTDIR)$(BINDIR)
	install -D -m 644 packaging/leave.sh $(DESTDIR)$(BINDIR)/../share/pgmesh/leave.sh
	install -m 644 LICENSE $(DESTDIR)$(DOCDIR)
	for file in $(MANUAL); do install -D -m 644 $$file $(DESTDIR)$(DOCDIR)/$$file || exit 1; done
	for page in $(B)/man/*.[1-8]; do install -D -m 644 "$$page" "$(DESTDIR)$(MANDIR)/man$${page##*.}/$${page##*/}"; done
	for file in $(SHARED); do install -D -m 644 packaging/$$file $(DESTDIR)$(SHAREDIR)/$$file || exit 1; done
	install -d $(DESTDIR)$(BASHDIR) $(DESTDIR)$(ZSHDIR)
	$(EMULATOR) $(B)/pgmesh completion bash >$(DESTDIR)$(BASHDIR)/pgmesh
	$(EMULATOR) $(B)/pgmesh completion zsh >$(DESTDIR)$(ZSHDIR)/_pgmesh
	$(if $(UNITDIR),packaging/systemd/install.sh '$(DESTDIR)$(UNITDIR)' '$(BINDIR)')
	$(if $(SYSUSERSDIR),install -D -m 644 packaging/systemd/pgmesh.sysusers $(DESTDIR)$(SYSUSERSDIR)/pgmesh.conf)
	$(if $(TMPFILESDIR),install -D -m 644 packaging/systemd/pgmesh.tmpfiles $(DESTDIR)$(TMPFILESDIR)/pgmesh.conf)

.PHONY: docs
docs: $(B)/pgmesh ## regenerates docs/reference from the tables in the code
	packaging/docs/generate.py $(B)/pgmesh

.PHONY: man
man: $(B)/man/made ## manual pages, from the programs' own help, in build/default/man/
$(B)/man/made: $(PROGRAMS) $(wildcard packaging/man/*) packaging/pgmesh-pgbouncer packaging/deb/changelog Makefile
	$(call say,MAN,$(B)/man)
	$(Q)rm -rf $(B)/man && packaging/man/make.sh $(B) $(B)/man && touch $@

clean: ## removes what was built
	rm -rf $(BUILDDIR)

help: ## this list
	@awk -F ':.*## ' '/^##@ / { group = substr($$0, 5); if (!(group in lines)) order[++groups] = group } \
	    /^[a-z][a-z0-9 -]*:.*## / { lines[group] = lines[group] sprintf("  make %-19s %s\n", $$1, $$2) } \
	    END { for (i = 1; i <= groups; i++) print order[i] "\n" lines[order[i]] }' $(filter-out %.d,$(MAKEFILE_LIST))

include tests/run/tasks.mk packaging/tasks.mk

-include $(patsubst %.o,%.d,$(call object,$(CORE_SRC) $(IO_SRC) $(NODE_SRC) $(GUARD_SRC) $(WITNESS_SRC) \
    $(INSPECT_SRC) $(HTTP_SRC) $(HOSTS_SRC) $(PORT_SRC) $(call below,tests/unit) $(FUZZ_SRC) tests/fuzz/support/replay.c $(LIVE_SRC) tests/live/programs/acklog.c tests/live/programs/test_hand.c $(BENCH_SRC)) $(SIM_OBJ) $(SIM_STATUS) $(HERD_OBJ) $(SIM_CORE:%.c=$(B)/sim-next/%.o))
