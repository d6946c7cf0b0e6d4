# One spec for EL and Fedora; packaging/rpm/build.sh makes the source tarball and calls rpmbuild. On a system without
# systemd's rpm macros (Debian, where continuous integration runs it) the few that are used are defined here.
%{!?_unitdir:%define _unitdir %{_prefix}/lib/systemd/system}
%{!?_sysusersdir:%define _sysusersdir %{_prefix}/lib/sysusers.d}
%{!?_tmpfilesdir:%define _tmpfilesdir %{_prefix}/lib/tmpfiles.d}

# The portable packages are filled from the directory "staged", which packaging/portable/stage.sh has built.
%if %{defined staged}
%define debug_package %{nil}
%define _build_id_links none
%define __os_install_post %{nil}
%define __provides_exclude_from ^/usr/lib/pgmesh/
%define __requires_exclude ^(@BUNDLED_FILES@)
%define needs_libs Requires: pgmesh-libs = %{version}-%{release}
%endif

Name:           pgmesh
Version:        @VERSION@
Release:        1%{?dist}
Summary:        High-availability mesh for PostgreSQL: inspector
License:        PostgreSQL
URL:            https://www.postgresql.org/
Source0:        pgmesh-%{version}.tar.gz

BuildRequires:  gcc >= 16
BuildRequires:  make
BuildRequires:  pkgconfig(jansson)
BuildRequires:  pkgconfig(gnutls)
BuildRequires:  pkgconfig(libcrypto)
BuildRequires:  pkgconfig(libcurl)
BuildRequires:  pkgconfig(libczmq)
BuildRequires:  pkgconfig(libmicrohttpd)
BuildRequires:  pkgconfig(libpq)
BuildRequires:  pkgconfig(libsodium)
BuildRequires:  pkgconfig(libzmq)
BuildRequires:  (pkgconfig(msgpack-c) or pkgconfig(msgpack))
BuildRequires:  systemd-rpm-macros
Recommends:     curl openssl
%{?needs_libs}

%description
pgmesh keeps a PostgreSQL cluster writable: its members agree, by signed votes,
which server is the primary.

This package holds the command that makes a cluster's keys, shows its state,
explains its failovers, and gives an operator's orders.

%package node
Summary:        High-availability mesh for PostgreSQL: database and observer
Requires:       pgmesh-common = %{version}-%{release}
%{?needs_libs}
Recommends:     pgmesh

%description node
pgmesh keeps a PostgreSQL cluster writable. Agents on the database hosts, on
the application hosts and on hosts without a database agree, by signed votes,
which server is the primary. When it is lost they promote the standby that
provably has every acknowledged commit, make sure that the old primary can
acknowledge nothing any more, and bring it back as a standby.

This package holds the agent for a database's or an application's host, and
the guard, which stops PostgreSQL when the lease ends. Nothing is started by
the installation.

%package witness
Summary:        High-availability mesh for PostgreSQL: witness
Requires:       pgmesh-common = %{version}-%{release}
%{?needs_libs}
Recommends:     pgmesh

%description witness
pgmesh keeps a PostgreSQL cluster writable: its members agree, by signed votes,
which server is the primary.

This package holds the witness, a voter without a database, for a third site.
It needs neither PostgreSQL nor its client library. Nothing is started by the
installation.

%package http
Summary:        High-availability mesh for PostgreSQL: health checks and HTTP API
Requires:       pgmesh-common = %{version}-%{release}
%{?needs_libs}

%description http
pgmesh keeps a PostgreSQL cluster writable: its members agree, by signed votes,
which server is the primary.

This package holds the program that serves what a member knows over HTTP:
health checks for load balancers under Patroni's paths, an API, a page. It runs
beside a member, which does not need it. Nothing is started by the
installation.

%package hosts
Summary:        High-availability mesh for PostgreSQL: application hosts
Requires:       pgmesh-common = %{version}-%{release}
%{?needs_libs}
Recommends:     pgmesh

%description hosts
pgmesh keeps a PostgreSQL cluster writable: its members agree, by signed votes,
which server is the primary.

This package holds the program by which any number of application hosts
follow the cluster without being members of it, and the relay that they
connect to, beside a witness or an observer. It also contains the forwarder
of the local port. Nothing is started by the installation.

%package common
Summary:        High-availability mesh for PostgreSQL: common files
BuildArch:      noarch
Requires(pre):  shadow-utils
Requires:       systemd
# The units and the scripts call these. util-linux has kill, runuser and setpriv.
Requires:       coreutils findutils gawk grep sed util-linux
Conflicts:      pgmesh < 0.3

%description common
pgmesh keeps a PostgreSQL cluster writable: its members agree, by signed votes,
which server is the primary.

This package holds what its services share: the system user, the folders, and
the command pgmesh-member, which installs a member's folder.

%if %{defined staged}
%package libs
Summary:        High-availability mesh for PostgreSQL: bundled libraries
License:        @BUNDLED_LICENSES@
@BUNDLED_PROVIDES@

%description libs
pgmesh keeps a PostgreSQL cluster writable: its members agree, by signed votes,
which server is the primary.

This package holds the libraries that some systems lack. Only pgmesh uses them.
Their versions and licenses are in /usr/share/pgmesh/licenses.

%files libs
%dir /usr/lib/pgmesh
%attr(755,root,root) /usr/lib/pgmesh/*
%dir %{_datadir}/pgmesh
%license %{_datadir}/pgmesh/licenses
%endif

@LIBRARIES@
%prep
%autosetup

%build
%if %{undefined staged}
# Their own flags harden already.
export CFLAGS="%{build_cflags}" LDFLAGS="%{build_ldflags}" HARDEN=
make %{?_smp_mflags} WERROR=0 all man
%endif

%install
%if %{defined staged}
cp -a '%{staged}/.' %{buildroot}
strip %{buildroot}%{_bindir}/pgmesh %{buildroot}%{_bindir}/pgmesh-node %{buildroot}%{_bindir}/pgmesh-guard \
    %{buildroot}%{_bindir}/pgmesh-witness %{buildroot}%{_bindir}/pgmesh-http %{buildroot}%{_bindir}/pgmesh-hosts \
    %{buildroot}%{_bindir}/pgmesh-port %{buildroot}/usr/pgsql-*/lib/pgmesh_commit.so
gzip -9n %{buildroot}%{_mandir}/man*/*
%else
# The same flags as above: others would build it all again.
export CFLAGS="%{build_cflags}" LDFLAGS="%{build_ldflags}" HARDEN=
make WERROR=0 install DESTDIR=%{buildroot} PREFIX=%{_prefix} BINDIR=%{_bindir} MANDIR=%{_mandir} BASHDIR=%{_datadir}/bash-completion/completions \
    ZSHDIR=%{_datadir}/zsh/site-functions SHAREDIR=%{_datadir}/pgmesh UNITDIR=%{_unitdir} SYSUSERSDIR=%{_sysusersdir} TMPFILESDIR=%{_tmpfilesdir}
for major in @MAJORS@; do
    make WERROR=0 install-library DESTDIR=%{buildroot} PKGLIBDIR=/usr/pgsql-$major/lib \
        PG_CONFIG="$(packaging/pg-configs.sh | sed -n "s/^$major //p")"
done
%endif
rm %{buildroot}%{_docdir}/pgmesh/LICENSE
install -d %{buildroot}%{_sysconfdir}/pgmesh %{buildroot}/var/lib/pgmesh

%pre common
# The user of witnesses and observers, as sysusers.d/pgmesh.conf has it, before the first file of theirs is there.
getent group pgmesh >/dev/null || groupadd -r pgmesh
getent passwd pgmesh >/dev/null || \
    useradd -r -g pgmesh -d /var/lib/pgmesh -s /sbin/nologin -c "pgmesh member" pgmesh
exit 0

# An upgrade replaces the agents of running databases within their lease: PostgreSQL goes on, and so does the guard, until the
# service is restarted. Nothing that does not run is started; removal stops the members in order, and leaves keys, votes and data.
%post node
if [ $1 -ge 2 ] && [ -d /run/systemd/system ]; then
    systemctl --system daemon-reload || :
    systemctl reload 'pgmesh-node@*.service' || \
        echo 'pgmesh-node: a member could not switch to the new version; see "journalctl -u pgmesh-node@*"' >&2
    systemctl try-restart 'pgmesh-observer@*.service' || :
fi

%preun node
[ $1 -ne 0 ] || systemctl --no-reload disable pgmesh-node@.service pgmesh-observer@.service || :
if [ $1 -eq 0 ] && [ -d /run/systemd/system ]; then
    systemctl stop 'pgmesh-node@*.service' 'pgmesh-observer@*.service' || :
fi
# Without pgmesh, pg_ctl must be able to start the data directories.
if [ $1 -eq 0 ]; then
    for conf in /etc/pgmesh/*/node.conf; do
        data=$(pgmesh-node --config "$conf" --show data_dir 2>/dev/null) && [ -n "$data" ] || continue
        runuser -u "$(pgmesh-node --config "$conf" --show user)" -- pgmesh-node --query remove-interlock "$data" || :
    done
fi

%post witness
if [ $1 -ge 2 ] && [ -d /run/systemd/system ]; then
    systemctl --system daemon-reload || :
    systemctl try-restart 'pgmesh-witness@*.service' || :
fi

%preun witness
[ $1 -ne 0 ] || systemctl --no-reload disable pgmesh-witness@.service || :
if [ $1 -eq 0 ] && [ -d /run/systemd/system ]; then
    systemctl stop 'pgmesh-witness@*.service' || :
fi

%post http
if [ $1 -ge 2 ] && [ -d /run/systemd/system ]; then
    systemctl --system daemon-reload || :
    systemctl try-restart 'pgmesh-http@*.service' || :
fi

%preun http
[ $1 -ne 0 ] || systemctl --no-reload disable pgmesh-http@.service || :
if [ $1 -eq 0 ] && [ -d /run/systemd/system ]; then
    systemctl stop 'pgmesh-http@*.service' || :
fi

%post hosts
if [ $1 -ge 2 ] && [ -d /run/systemd/system ]; then
    systemctl --system daemon-reload || :
    systemctl try-restart 'pgmesh-relay@*.service' pgmesh-hosts.service || :
fi

%preun hosts
[ $1 -ne 0 ] || systemctl --no-reload disable pgmesh-relay@.service pgmesh-hosts.service pgmesh-port.socket || :
if [ $1 -eq 0 ] && [ -d /run/systemd/system ]; then
    systemctl stop 'pgmesh-relay@*.service' pgmesh-hosts.service || :
    systemctl stop pgmesh-port.socket 'pgmesh-port@*.service' || :
fi

%files
%license LICENSE
%doc %{_docdir}/pgmesh
%{_bindir}/pgmesh
%{_datadir}/bash-completion/completions/pgmesh
%{_datadir}/zsh/site-functions/_pgmesh
%{_mandir}/man1/pgmesh.1*
%{_mandir}/man5/pgmesh.conf.5*

%files node
%license LICENSE
%{_bindir}/pgmesh-node
%{_bindir}/pgmesh-guard
%{_unitdir}/pgmesh-node@.service
%{_unitdir}/pgmesh-observer@.service
%{_unitdir}/pgmesh-protect@.service
%{_mandir}/man8/pgmesh-node.8*
%{_mandir}/man8/pgmesh-guard.8*

%files witness
%license LICENSE
%{_bindir}/pgmesh-witness
%{_unitdir}/pgmesh-witness@.service
%{_mandir}/man8/pgmesh-witness.8*

%files http
%license LICENSE
%{_bindir}/pgmesh-http
%{_unitdir}/pgmesh-http@.service
%{_mandir}/man8/pgmesh-http.8*
%dir %{_datadir}/pgmesh
%{_datadir}/pgmesh/prometheus
%{_datadir}/pgmesh/grafana
%{_datadir}/pgmesh/haproxy

%files hosts
%license LICENSE
%{_bindir}/pgmesh-hosts
%{_unitdir}/pgmesh-hosts.service
%{_unitdir}/pgmesh-relay@.service
%{_mandir}/man8/pgmesh-hosts.8*
%{_bindir}/pgmesh-port
%{_unitdir}/pgmesh-port.socket
%{_unitdir}/pgmesh-port@.service
%{_mandir}/man8/pgmesh-port.8*
%{_bindir}/pgmesh-pgbouncer
%{_mandir}/man8/pgmesh-pgbouncer.8*

%files common
%license LICENSE
%dir %{_sysconfdir}/pgmesh
%dir /var/lib/pgmesh
%{_bindir}/pgmesh-member
%{_sysusersdir}/pgmesh.conf
%{_tmpfilesdir}/pgmesh.conf
%{_mandir}/man8/pgmesh-member.8*
%{_mandir}/man5/pgmesh-node.conf.5*
%dir %{_datadir}/pgmesh
%{_datadir}/pgmesh/leave.sh
%{_datadir}/pgmesh/pgbouncer

%changelog
* Tue Jan 05 2027 pgmesh contributors <pgmesh@example.org> - @VERSION@-1
- See docs/release-notes.md.

* Sat Nov 21 2026 pgmesh contributors <pgmesh@example.org> - 0.1-1
- First packages.
