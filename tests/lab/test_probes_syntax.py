# SPDX-License-Identifier: GPL-2.0-or-later
"""A configuration that a web server would refuse on the standby is found before the service moves."""
import os

import pytest
from hawserlab import lab_conf
from hawserlab.lab_agents import sh
from test_probes import DISK, IP, NGINX, SLEEPER, UNITS, booted_pair, problems, put  # noqa: F401
from test_probes_owner import run_on_first

pytestmark = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
TLS = "server { listen 443 ssl; ssl_certificate %s; ssl_certificate_key /etc/x.key; }"
SSL = "".join("LoadModule {0}_module /usr/lib/apache2/modules/mod_{0}.so\n".format(name)
              for name in ("socache_shmcb", "ssl"))
# A file, texts with the place that is named, and texts that only the service's disk or start makes right.
OF_NGINX = ("/etc/nginx/conf.d/x.conf",
            {"secret;": "{}:1", "\nserver {": "{}:2", TLS % "/etc/x.pem": "/etc/x.pem", "include /etc/none;": "{}:1",
             "access_log /var/log/site/log;": "/var/log/site", "limit_conn few 1;": "the undefined zone few",
             'access_log "/var/log/my site/log" combined;': "/var/log/my site",
             "limit_req zone=api burst=5; limit_req_zone $host zone=b:1m rate=1r/s;": "the undefined zone api",
             "limit_req burst=5 zone=b; limit_req_zone $host zone=a_b:1m rate=1r/s;": "the undefined zone b",
             "server { location / { proxy_pass http://no-backend; } }": "{}:1",
             "proxy_cache_path /var/cache/site/pages keys_zone=a:1m;": "/var/cache/site"},
            [TLS % "/var/my-data/x.pem", TLS % "/var/link/x.pem", "access_log /var/my-data/logs/log;",
             "include /var/my-data/*.conf; access_log /var/log/nginx/x of_the_disk;", "include /run/made/x.conf;",
             "proxy_cache_path /var/cache/site/ keys_zone=a:1m; proxy_cache_path /var/cache/site/api keys_zone=b:1m;",
             "limit_req zone=a; limit_req_zone ${host}x\n zone=a:1m rate=1r/s;",
             "limit_conn_zone $host zone=a:1m; limit_conn a 1;", "include /run/made/x.conf; limit_conn a 1;",
             "server { listen 192.0.2.1:81; } server { listen 81; }",
             "server { listen %s:81; access_log /var/log/nginx/unmade; }" % lab_conf.VIP])
OF_APACHE = ("/etc/apache2/conf-enabled/x.conf",
             {"secret": "{}:1", "\n<VirtualHost *:80>": "{}:2", SSL + "SSLCertificateFile /etc/x.pem": "{}:3",
              "ErrorLog /var/log/site/log": "/var/log/site/", "<Location />\nRequire none\n</Location>": "{}:2"},
             [SSL + "SSLCertificateFile /var/link/x.pem", "ErrorLog /var/my-data/logs/log",
              "DocumentRoot /var/my-data/www", "IncludeOptional /var/my-data/*.load\nSSLEngine off",
              "ErrorLog ${LOGS}/log", "Listen %s:81" % lab_conf.VIP, "<IfDefine X>\nListen 192.0.2.1:81\n</IfDefine>"])


@pytest.mark.parametrize("server, texts", [(NGINX, OF_NGINX), ('<nginx name="web"/>', OF_NGINX),
                                           ('<apache name="web"/>', OF_APACHE),
                                           ('<script name="web" file="/etc/init.d/apache2"/>', OF_APACHE)])
def test_a_standby_whose_server_would_refuse_its_configuration_is_a_problem(cluster, server, texts):
    n1, n2 = run_on_first(cluster, DISK + IP + server)
    file, wrong, right = texts
    sh(n2, "ln -s my-data /var/link")
    for text, place in wrong.items():
        n2.write(file, text)
        said = problems(n1)
        assert "refuses its configuration: see " + place.format(file) in said and "secret" not in said, text
    done = n1.run("clusvcadm", "-r", "s", "-m", "n2", timeout=90)
    assert done.code and "refuses its configuration" in done.err, done
    for text in right:
        n2.write(file, text)
        assert "No problems" in problems(n1), text
    assert n2.run("test", "-e", "/var/log/nginx/unmade").code and not sh(n2, "ls -A /var/my-data")
    sh(n2, "rm %s; clusvcadm -r s -m n2" % file)


def test_haproxy_is_tested_on_the_owner_too(cluster):
    n1, n2 = cluster.lab.nodes
    for node in n1, n2:
        node.write("/etc/haproxy/haproxy.cfg", "listen a\n bind :81\n")
    run_on_first(cluster, IP + '<systemd name="proxy" unit="haproxy"/>')
    assert "No problems" in problems(n2)
    n1.write("/etc/haproxy/haproxy.cfg", "listen a\n bnid :81\n")
    assert "refuses its configuration: see /etc/haproxy/haproxy.cfg:2" in problems(n2)
    sh(n1, "mkdir /etc/empty")
    for line in "bind :82 ssl crt /etc/empty/", "bind :82 ssl crt-list /etc/none", "listen a":
        n1.write("/etc/haproxy/haproxy.cfg", "listen a\n bind :81\n %s\n" % line)
        assert "refuses its configuration" in problems(n2), line
    for place in "2001:db8::1:81", "ipv6@2001:db8::1:81", ":::81,2001:db8::1:81":
        n1.write("/etc/haproxy/haproxy.cfg", "listen a\n bind %s\n" % place)
        assert "would listen on 2001:db8::1," in problems(n2), place
    n1.write("/etc/haproxy/haproxy.cfg", "listen a\n bind 192.0.2.1:81\n")
    assert "would listen on 192.0.2.1" in problems(n2)
    sh(n1, "echo 1 >/proc/sys/net/ipv4/ip_nonlocal_bind")
    assert "No problems" in problems(n2)
    sh(n1, "echo 0 >/proc/sys/net/ipv4/ip_nonlocal_bind; mkdir /run/filled")
    n1.write("/etc/haproxy/haproxy.cfg", "listen a\n bind 192.0.2.1:81 transparent\n")
    assert "No problems" in problems(n2)
    n1.write("/etc/haproxy/haproxy.cfg", "listen a\n bind :81 ssl crt /run/filled/\n")
    assert "No problems" in problems(n2)
    n1.write("/etc/haproxy/haproxy.cfg", "listen a\n bnid :81\n")
    n1.write("/etc/default/haproxy", 'CONFIG="/etc/haproxy/site.cfg"\n')
    assert "No problems" in problems(n2)


def test_what_a_unit_provides_raises_no_alarm(cluster):
    n1, n2 = run_on_first(cluster, IP + NGINX)
    n2.write("/etc/nginx/conf.d/x.conf", "access_log /var/log/shop/log;")
    assert "see /var/log/shop" in problems(n1)
    sh(n2, "mkdir -p /etc/systemd/system/nginx.service.d")
    n2.write("/etc/systemd/system/nginx.service.d/x.conf", "[Service]\nLogsDirectory=shop\n")
    assert "No problems" in problems(n1)


def test_the_address_of_another_node_is_a_problem_unless_a_unit_may_bring_it(cluster):
    n1, n2 = run_on_first(cluster, IP + NGINX)
    sh(n2, "rm /etc/nginx/sites-enabled/default")
    n2.write(OF_NGINX[0], "server { listen 192.0.2.1:80; } server { }")
    assert "No problems" in problems(n1)
    for place in "192.0.2.1:81", "192.0.2.1":
        n2.write(OF_NGINX[0], "server { listen %s; }" % place)
        assert "would listen on 192.0.2.1" in problems(n1), place
    done = n1.run("clusvcadm", "-r", "s", "-m", "n2", timeout=90)
    assert done.code and "would listen on" in " ".join(done.err.split()), done
    for node in n1, n2:
        node.write(UNITS + "tunnel.service", SLEEPER)
        sh(node, "systemctl daemon-reload")
    assert put(n1, IP + '<systemd name="tunnel" unit="tunnel"/>' + NGINX).code == 0
    assert "No problems" in problems(n1)


def test_apache_is_checked_for_a_foreign_address(cluster):
    n1, n2 = run_on_first(cluster, IP + '<apache name="web"/>')
    for text in "Listen 192.0.2.1:81", "Listen 0.0.0.0:81\nListen 192.0.2.1:81":
        n2.write(OF_APACHE[0], text)
        assert "would listen on 192.0.2.1" in problems(n1), text


def test_an_ipv6_address_must_be_the_nodes_or_a_services(cluster):
    for node in cluster.lab.nodes:
        sh(node, "ip address add fd00:7::%s/64 dev eth0" % node.name[1:])
    n1, n2 = run_on_first(cluster, '<ip address="fd00:7::50" sleeptime="0"/>' + NGINX)
    for place in "[fd00:7::1]:81", "[fd00:7::1]", "81; listen [fd00:7::1]:81":
        n2.write(OF_NGINX[0], "server { listen %s; }" % place)
        sh(n2, "rm -f /etc/nginx/sites-enabled/default")
        assert "would listen on fd00:7::1," in problems(n1), place
    n2.write(OF_NGINX[0], "server { listen [fd00:7::1]:81; listen\n [::]:81; }")
    assert "No problems" in problems(n1)
    n2.write(OF_NGINX[0], "server { listen [fd00:7::2]:81; listen [FD00:7:0::50]:81; listen [::1]:81; "
             "listen [fd00:7::1]:82; listen [::]:82; }")
    assert "No problems" in problems(n1)
    sh(n1, "clusvcadm -r s -m n2")
