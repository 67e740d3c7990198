# Packs the files that packaging/build has staged. It uses no macro of a distribution, so one package serves them all.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _buildhost localhost
%global _rpmfilename %%{NAME}-%%{VERSION}-%%{RELEASE}.%%{ARCH}.rpm
%global _binary_filedigest_algorithm 8
%global _binary_payload w2.xzdio
%global clamp_mtime_to_source_date_epoch 1
%global use_source_date_epoch_as_buildtime 1
# Only developers need pkg-config, and SUSE does not declare the feature of the loader.
%global __requires_exclude pkg-config|^rtld

Name: quorate
Version: %{product_version}
Release: 1
Summary: Failover clustering for Linux
License: MIT OR Apache-2.0
Recommends: ca-certificates
Recommends: iputils

%description
Failover clustering with the object model of Windows Server Failover
Clustering. Each application, service and IP address runs on one node of the
cluster, and starts on another node when that one fails.

%install
cp -a '%{staged}/.' '%{buildroot}'
mkdir -p '%{buildroot}/etc/quorate' '%{buildroot}/var/lib/quorate' '%{buildroot}/var/log/quorate'

%post
/sbin/ldconfig
[ ! -e /etc/selinux/config ] || semodule --install /usr/share/quorate/quorate.cil || :
/usr/share/quorate/hand-over || :
if [ "$1" = 1 ]; then
    systemctl --quiet enable quorate || :
    [ ! -d /run/systemd/system ] || systemctl start quorate || :
fi

%preun
# Before removal, but not before an upgrade, the service stops cleanly so that other nodes take over its groups.
if [ "$1" = 0 ]; then
    [ ! -d /run/systemd/system ] || systemctl stop quorate || [ "$(systemctl is-active quorate)" = inactive ] || {
        echo "quorate: the package stays, because the service has not stopped; see: systemctl status quorate" >&2
        exit 1
    }
    systemctl --quiet disable quorate || :
fi

%postun
/sbin/ldconfig
[ "$1" != 0 ] || [ ! -e /etc/selinux/config ] || semodule --remove quorate || :
[ ! -d /run/systemd/system ] || systemctl daemon-reload || :

%files
%defattr(-, root, root)
%dir /etc/quorate
%dir %attr(0700, root, root) /var/lib/quorate
%dir %attr(0750, root, root) /var/log/quorate
%config(noreplace) /etc/needrestart/conf.d/quorate.conf
/usr/bin/quorate
/usr/include/clusapi*
/usr/lib/firewalld/services/*
/usr/lib/systemd/system/*
/usr/lib64/lib*
/usr/lib64/pkgconfig/*
/usr/local/share/powershell/Modules/FailoverClusters
/usr/share/bash-completion/completions/*
/usr/share/fish/vendor_completions.d/*
/usr/share/zsh/site-functions/*
/usr/share/quorate
%doc /usr/share/doc/quorate
%doc /usr/share/man/man1/*
