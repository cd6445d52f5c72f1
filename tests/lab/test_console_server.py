# SPDX-License-Identifier: GPL-2.0-or-later
"""The console's server on a real cluster: who may do what, what it must never tell, and its answers under faults."""
import glob
import gzip
import itertools
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import urllib.parse

import pytest

from hawserlab import lab_cluster, lab_conf, lab_console, lab_schema
from hawserlab.lab_console import PASSWORD
from hawserlab.lab_console_client import Client
from hawserlab.lab_state import read_file, wait_for

pytestmark = pytest.mark.needs("hawser-console")

PLANTED = "planted-7f3a9"
HOSTILE = "<img src=x>$(touch /run/ran);`touch /run/ran`'\""
ROLES = ("viewer", "operator", "admin")
TABLE = read_file(lab_cluster.TOP + "/console/common/console_routes.c")
# The least role for each route, from the server's own table.
ALL_ROUTES = {(method, path): role.lower()
              for method, path, role in re.findall(r'"(\w+)", "(/.*?)", CONSOLE_(\w+)', TABLE)}
ROUTES = {route: role for route, role in ALL_ROUTES.items() if role != "nobody"}


@pytest.fixture(scope="module")
def cluster():
    conf = lab_conf.cluster_conf(3, rm=lab_conf.script_service("web", "/etc/cluster/witness-web"),
                                 devices={"spare": lab_conf.device("spare", 3, passwd=PLANTED)},
                                 methods={3: ["bmc-n3", "spare"]})
    conf = conf.replace("<fence_daemon ", '<fence_daemon agent_path="/etc/cluster/agents" ')
    made = lab_cluster.make(3, conf, scripts=["web"])
    with made.lab:
        made.start()
        made.wait_service("service:web")
        yield made


@pytest.fixture
def console(cluster):
    started = lab_console.start(cluster.lab.nodes[0])
    yield started
    started.close()


def restart(console, settings):
    console.close()
    console.node.write("/etc/cluster/console.conf", settings)
    console.__init__(console.node, None, PASSWORD)
    os.unlink(console.node.path("/etc/cluster/console.conf"))


def status_page(console, password=PASSWORD):
    return Client(console.port).status_page(password)


def metrics(console):
    return Client(console.port).metrics(console.node.read("/var/lib/hawser/metrics.token"))


def until(stream, condition):
    assert any(state and condition(state) for state in itertools.islice(stream, 60))


def runs_on(state):
    return [s["owner"] for s in (state["cluster"] or {}).get("services", []) if s["state_name"] == "started"]


def test_a_viewer_gets_and_an_administrator_posts_unless_the_route_is_named_here():
    assert len(ALL_ROUTES) == TABLE.count("\t[CONSOLE_")
    usual = {"GET": "viewer", "POST": "admin"}
    assert {path: role for (method, path), role in ALL_ROUTES.items() if role != usual[method]} == {
        **dict.fromkeys(("/api/login", "/status", "/metrics", "/peer/join", "/peer/lvs"), "nobody"),
        **dict.fromkeys(("/api/check", "/api/audit", "/api/lvs", "/api/config/agent"), "admin"),
        **dict.fromkeys(("/api/lvs/element", "/api/inventory", "/api/logs", "/api/report/part"), "admin"),
        "/api/logout": "viewer", "/api/action": "operator"}


def test_every_route_with_every_method_and_role_and_no_secret_in_any_answer(console):
    nobody, told = Client(console.port), []
    for method, path in set(ALL_ROUTES) - {("POST", "/api/login")}:
        for tried in ("GET", "POST", "PUT", "DELETE", "HEAD", "OPTIONS"):
            with nobody.open(tried, path) as answer:
                assert answer.status == (401 if tried == method else 405), (tried, path)
    for role in ROLES:
        client = Client(console.port, role)
        for half in client.headers:
            assert client.call("GET", "/api/state", headers={half: "x"})[0] == 401
        for method, path in set(ALL_ROUTES) - set(ROUTES) - {("POST", "/api/login"), ("GET", "/status")}:
            assert client.call(method, path, {} if method == "POST" else None)[0] == 401, (role, path)
        for (method, path), least in sorted(ROUTES.items(), key=lambda route: route[0][1] == "/api/logout"):
            if path == "/api/stream":
                told.append(next(client.stream()))
                continue
            status, answer = client.call(method, path + "?name=web&node=n3&router=lvs&resource=script&kind=networks",
                                         {} if method == "POST" else None)
            allowed = 200 if method == "GET" and path != "/api/report/part" or path == "/api/logout" else 400
            assert status == (allowed if ROLES.index(role) >= ROLES.index(least) else 403), (role, path, answer)
            told.append(answer)
    operator = Client(console.port, "operator")
    for action in ("fence", "confirm-off", "volume-create", "volume-grow", "maintenance-on",
                   "maintenance-off", "pulse-restart", "leave", "join", "promote"):
        assert operator.call("POST", "/api/action", {"action": action, "node": "n3", "confirm": "n3"})[0] == 403
    told += [operator.ok("/api/action", action="fence-check"), status_page(console), metrics(console),
             console.node.log("console-audit.log"), console.node.read(lab_console.LOG)]
    assert "spare" in str(told) and PLANTED not in str(told) and PASSWORD not in str(told)
    for secret in ("console.pem", "metrics.token"):
        assert os.stat(console.node.path("/var/lib/hawser/" + secret)).st_mode & 0o777 == 0o600


def test_only_valid_accounts_with_a_role_log_in_and_guessing_is_slowed(console):
    node, client = console.node, Client(console.port)
    node.write("/etc/pam.d/hawser-console", "auth required pam_unix.so nodelay\n@include common-account\n")
    admin = Client(console.port, "admin")
    for change, undo in (("-e 1", "-e ''"), ("-L", "-U"), ("-g nogroup", "-g haclient")):
        node.run("sh", "-c", f"usermod {change} admin", check=True)
        assert client.login("admin", PASSWORD) == 401, change
        if "nogroup" in change:
            assert admin.call("GET", "/api/audit")[0] == 401 and admin.call("GET", "/api/state")[0] == 401
        node.run("sh", "-c", f"usermod {undo} admin", check=True)
    assert status_page(console, "wrong")[0] == 401
    assert 429 in [client.login(PLANTED, "wrong") for _ in range(8)]
    assert PLANTED not in node.log("console-audit.log")


def test_locking_an_account_ends_its_stream_and_no_other_session(console):
    viewer, operator = Client(console.port, "viewer"), Client(console.port, "operator")
    stream = viewer.stream()
    assert next(stream)["node"] == "n1"
    console.node.run("usermod", "-L", "viewer", check=True)
    try:
        assert len(list(itertools.islice(stream, 20))) < 20
    finally:
        console.node.run("usermod", "-U", "viewer", check=True)
    assert viewer.call("GET", "/api/session")[0] == 401 and operator.ok("/api/session")


def test_a_second_factor_is_asked_for_and_the_mapped_account_gives_the_role(console):
    module = "/var/lib/pam_code.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-o", console.node.path(module),
                    lab_cluster.TOP + "/tests/lab/pam_code.c", "-lpam"], check=True)
    console.node.write("/etc/pam.d/hawser-console",
                       f"auth required pam_unix.so nodelay\nauth required {module}\naccount required pam_unix.so\n")
    client = Client(console.port)

    def answer(password, code):
        status, said = client.call("POST", "/api/login", {"user": "admin", "password": password, "interactive": True})
        assert status == 401 and lab_schema.check("error", said)["question"]["prompt"] == "Code: "
        return {"question": said["question"]["id"], "answer": code}

    right = answer(PASSWORD, "246810")
    for wrong in (answer(PASSWORD, "1"), answer("wrong", "246810")):
        assert client.call("POST", "/api/login", wrong)[0] == 401
    session = client.ok("/api/login", **right)
    assert (session["user"], session["role"]) == ("viewer", "viewer")
    assert client.call("POST", "/api/login", right)[0] == 401
    assert client.login("admin", PASSWORD) == 401


def test_logout_and_the_idle_limit_end_cookie_and_stream(console):
    client = Client(console.port, "viewer")
    assert re.fullmatch("__Host-hawser=[0-9a-f]{64}; Path=/; Secure; HttpOnly; SameSite=Strict", client.set_cookie)
    for end in (lambda: client.call("POST", "/api/logout", {}), lambda: None):
        stream = client.stream()
        assert next(stream)["node"] == "n1"
        end()
        assert len(list(itertools.islice(stream, 10))) < 10
        assert client.call("GET", "/api/session")[0] == 401
        restart(console, "idle_timeout = 5\n")
        client = Client(console.port, "viewer")


def test_a_chart_does_not_keep_an_idle_session_open(console):
    restart(console, "idle_timeout = 5\n")
    client = Client(console.port, "viewer")
    wait_for(lambda: client.call("GET", "/api/series?name=service:web")[0] == 401, "the end of the session", every=0.5)


def test_the_front_has_no_privileges_and_takes_only_allowed_addresses(console):
    Client(console.port, "viewer")
    fronts = [s for s in (read_file(f"/proc/{p}/status") for p in console.node.pids_of("hawser-console"))
              if "Seccomp_filters" in s and "Uid:\t0" not in s]
    assert len(fronts) == 1
    assert re.search(r"Groups:\s*\n.*CapEff:\t0+\n.*NoNewPrivs:\t1\nSeccomp:\t2", fronts[0], re.S)
    restart(console, "allow = 10.77.0.0/24 127.0.0.2/31\n")
    with pytest.raises(OSError):
        Client(console.port, "viewer")
    restart(console, "allow = 10.77.0.0/24 127.0.0.0/31\n")
    Client(console.port, "viewer")
    console.node.write("/run/bad.conf", "\nallow = 10.0.0.0/33\n")
    refused = console.node.run("hawser-console", "-t", "-c", "/run/bad.conf")
    assert refused.code == 1 and "/run/bad.conf:2: allow" in refused.err


def test_settings_that_changed_after_the_start_are_a_problem(console):
    restart(console, "idle_timeout = 600\n")  # which removes the file again
    assert "console.conf has changed since its start" in console.node.run("clustat", "--problems").out
    console.close()
    console.__init__(console.node, None, PASSWORD)
    assert "since its start" not in console.node.run("clustat", "--problems").out


def test_only_https_addresses_become_links_to_other_clusters(console):
    for value in ("shop javascript:alert(1)", "https://a/", "shop https://a/ more", "shop https://" + "a" * 300):
        console.node.write("/run/bad.conf", f"cluster = {value}\n")
        assert "/run/bad.conf:1: cluster" in console.node.run("hawser-console", "-t", "-c", "/run/bad.conf").err
    restart(console, "cluster = shop  https://s1:3636/\n")
    settings = Client(console.port, "viewer").ok("/api/settings")
    assert settings["clusters"] == [{"name": "shop", "url": "https://s1:3636/"}]


def test_the_console_runs_below_the_daemons(console):
    def niceness(program):
        return {os.getpriority(os.PRIO_PROCESS, pid) for pid in console.node.pids_of(program)}
    assert min(niceness("hawser-console")) > max(niceness("rgmanager"))


def test_foreign_pages_large_bodies_and_slow_clients_are_refused(console):
    client = Client(console.port, "operator")
    for header, value, status in (("Origin", "https://127.0.0.1:1", 403), ("Origin", "null", 403),
                                  ("Content-Type", "multipart/form-data; boundary=x", 415),
                                  ("Content-Length", "100000000", 413), ("Origin", console.url, 400)):
        assert client.call("POST", "/api/action", headers={header: value})[0] == status, header
    with client.open("GET", "/../../etc/passwd") as answer:
        assert answer.status == 404 and "frame-ancestors 'none'" in answer.headers["Content-Security-Policy"]
    for path in glob.glob(lab_cluster.TOP + "/console/page/*.*"):
        with client.open("GET", "/" + os.path.basename(path), headers={"Accept-Encoding": "gzip"}) as answer:
            assert gzip.decompress(answer.read()).decode() == client.ok("/" + os.path.basename(path))
    idle = [socket.create_connection(("127.0.0.1", console.port)) for _ in range(100)]
    assert client.ok("/api/session")["role"] == "operator"
    for connection in idle:
        connection.close()


def test_markup_and_shell_characters_stay_text(console):
    client = Client(console.port, "operator")
    assert client.call("GET", "/api/state", headers={"Cookie": "__Host-hawser=" + HOSTILE})[0] == 401
    assert client.call("GET", "/api/service?name=" + urllib.parse.quote(HOSTILE))[0] == 502
    assert client.call("POST", "/api/action", {"action": "stop", "service": "-l"})[0] == 400
    assert client.call("POST", "/api/action", {"action": "stop", "service": "web", "dry_run": "yes"})[0] == 400
    assert client.ok("/api/action", action="disable", service="web", reason=HOSTILE)["ok"]
    decision = client.ok("/api/service?name=web")["decision"]
    assert HOSTILE in decision and "operator" in decision
    assert "<img" not in status_page(console)[1]
    enabled = client.ok("/api/action", action="enable", service="web")
    assert enabled["ok"] and enabled["command"] == "clusvcadm -e web -F"
    assert not os.path.exists(console.node.path("/run/ran"))


def test_only_an_installed_agent_is_asked_for_its_parameters_and_a_broken_one_is_explained(console):
    admin = Client(console.port, "admin")

    def parameters(query):
        answer = lab_schema.check("config_agent", admin.ok("/api/config/agent?" + query))
        return {p["name"]: p for p in answer["parameters"]}

    console.node.write("/etc/cluster/site/fence_mpath_check", "#!/bin/sh\ntouch /run/ran\n", 0o755)
    for name in ("mine", "fence_door"):
        console.node.write("/etc/cluster/site/" + name, "#!/bin/sh\n", 0o755)
    console.node.run("mount", "-n", "--bind", "/etc/cluster/site", "/usr/share/cluster", check=True)
    schema = lab_schema.check("config_schema", admin.ok("/api/config/schema"))
    assert "passwd" in schema["secrets"]["agent-parameters"]
    assert {"ip", "fs", "mine", "fence_door"} <= set(schema["resource_types"])
    assert "fence_mpath_check" not in schema["resource_types"]
    ipmi = parameters("fence=fence_ipmilan")
    assert ipmi["password"]["secret"] and not ipmi["password_script"]["secret"] and "md5" in ipmi["auth"]["choices"]
    assert parameters("fence=fence_apc")["ip"]["obsoletes"] == "ipaddr"
    assert parameters("resource=fs")["device"]["help"] == "A block device, UUID=id or LABEL=name."
    for name, body in (("plain", "touch /run/ran"), ("nonsense", "echo '<resource-agent'"),
                       ("endless", "yes '<resource-agent'"), ("slow", "exec sleep 600 >&- # <resource-agent")):
        console.node.write("/etc/cluster/agents/fence_" + name, "#!/bin/sh\n" + body + "\n", 0o755)
    for query, status, why in (
            ("", 400, "either"), ("fence=/etc/cluster/agents/fence_plain", 400, "path"),
            ("resource=../fence/x", 400, "path"), ("resource=fence_mpath_check", 404, "is not run"),
            ("resource=ocf:heartbeat:.ocf-shellfuncs", 400, "path"), ("fence=rgmanager", 400, "fence_"),
            ("fence=fence_node", 400, "fence_"), ("fence=fence_none", 404, "no fence agent"),
            ("resource=ocf:none:none", 404, "no resource agent"), ("fence=fence_plain", 404, "contains no metadata"),
            ("fence=fence_nonsense", 502, "cannot be read"), ("fence=fence_endless", 502, "too long"),
            ("resource=mine", 404, "printed no metadata"), ("fence=fence_slow", 502, "timed out")):
        answer = admin.call("GET", "/api/config/agent?" + query)
        assert answer[0] == status and why in answer[1]["error"], (query, answer)
    assert "is not run" in console.node.run("rg_test", "rules", "fence_mpath_check").err
    assert console.node.run("test", "-e", "/run/ran").code != 0


def test_an_edit_keeps_secrets_and_the_second_editor_is_told(console):
    admin = Client(console.port, "admin")
    old = admin.ok("/api/config")
    draft = {"xml": old["xml"].replace('post_join_delay="6"', 'post_join_delay="7"'), "base_version": old["version"]}
    checked = admin.ok("/api/config/check", **draft)
    assert checked["findings"]["valid"] and "passwd" not in str(checked["difference"])
    assert "post_join_delay" in str(checked["difference"]) and PLANTED not in str(checked)
    version = admin.ok("/api/config/apply", **draft)["version"]
    assert admin.call("POST", "/api/config/apply", dict(draft, xml=old["xml"]))[0] == 409
    assert 'post_join_delay="7"' in console.node.read("/etc/cluster/cluster.conf")
    back = admin.ok("/api/config?version=%d" % old["version"])["xml"]
    unknown = {"xml": back.replace("***1.", "***99."), "base_version": version}
    assert admin.call("POST", "/api/config/apply", unknown)[0] == 400
    admin.ok("/api/config/apply", xml=back, base_version=version)
    stored = console.node.read("/etc/cluster/cluster.conf")
    assert f'passwd="{PLANTED}"' in stored and "***" not in stored and 'post_join_delay="6"' in stored
    assert admin.ok("/api/config/history")["history"][0]["who"] == "admin (console)"


def test_a_placeholder_that_was_typed_into_does_not_become_the_password(console):
    admin = Client(console.port, "admin")
    old = admin.ok("/api/config")
    for typed in (r'passwd="\1new"', r'passwd="new\1"'):
        xml = re.sub(r'passwd="(\*[^"]*)"', typed, old["xml"], count=1)
        assert admin.call("POST", "/api/config/apply", {"xml": xml, "base_version": old["version"]})[0] == 400


def test_apply_names_the_node_that_cannot_write_the_file(cluster, console):
    admin, n3 = Client(console.port, "admin"), cluster.lab.node("n3")
    old = admin.ok("/api/config")
    n3.run("mkdir", "/etc/cluster/.cluster.conf.new", check=True)
    try:
        applied = admin.ok("/api/config/apply", xml=old["xml"], base_version=old["version"])
    finally:
        n3.run("rmdir", "/etc/cluster/.cluster.conf.new", check=True)
    assert "cluster.conf" in applied["warning"]


# bench/console --stopped measures how soon all views answer.
VIEWS_OF = {"ccsd": ["config"], "cmand": [], "fenced": ["fence/history"], "rgmanager": ["service?name=web"]}
SERIES_OF = {"fenced": "\nhawser_fence_victims", "rgmanager": "\nhawser_service_"}


@pytest.mark.parametrize("daemon", VIEWS_OF)
def test_the_state_comes_while_a_daemon_hangs(console, daemon):
    client = Client(console.port, "viewer")
    assert console.node.kill(daemon, signal.SIGSTOP)
    try:
        until(client.stream(), lambda state: (state["daemons"] or {}).get(daemon) == "silent" and state["quorum"]
              and (runs_on(state) or daemon == "rgmanager"))
        assert f'hawser_daemon_up{{daemon="{daemon}"}} 0' in metrics(console)
        if daemon in SERIES_OF:
            assert SERIES_OF[daemon] not in metrics(console)
        for path in VIEWS_OF[daemon]:
            assert client.call("GET", "/api/" + path) == (504, {
                "error": f"{daemon} does not answer on this node. See its log, or use the console of another node."})
    finally:
        console.node.kill(daemon, signal.SIGCONT)


@pytest.mark.skipif(not shutil.which("promtool"), reason="promtool is in the package prometheus")
def test_promtool_accepts_metrics_and_rules(console, tmp_path):
    wait_for(lambda: 'hawser_service_state{service="service:web",state="started"} 1' in metrics(console), "metrics")
    text = metrics(console)
    subprocess.run(["promtool", "check", "metrics"], input=text, text=True, check=True)
    subprocess.run(["promtool", "check", "rules", lab_cluster.TOP + "/console/alerts.yml"], check=True)
    for name in ("alerts.yml", "dashboard.json"):
        for metric in re.findall(r"hawser_\w+", read_file(lab_cluster.TOP + "/console/" + name)):
            assert f"# TYPE {re.sub('_(sum|count)$', '', metric)} " in text
    panels = json.loads(read_file(lab_cluster.TOP + "/console/dashboard.json"))["panels"]
    rules = [{"record": f"panel_{p['id']}", "expr": target["expr"]} for p in panels for target in p["targets"]]
    (tmp_path / "rules").write_text(json.dumps({"groups": [{"name": "dashboard", "rules": rules}]}))
    subprocess.run(["promtool", "check", "rules", tmp_path / "rules"], check=True)


@pytest.mark.skipif(not shutil.which("promtool"), reason="promtool is in the package prometheus")
def test_alerts_fire_for_a_silent_console_and_for_one_of_two_routers(tmp_path):
    node = 'job="a",instance="n1"'
    given = {f"up{{{node}}}": "1 0x10", f"hawser_build_info{{{node}}}": "1 stale", 'up{job="other"}': "0x11",
             f'hawser_problem{{{node},kind="virtual-empty",router="in",virtual="web"}}': "1x11",
             f'hawser_problem{{{node},kind="server-down",router="out",virtual="web",server="s"}}': "1x11"}
    firing = [{"expr": f'count(ALERTS{{alertstate="firing",alertname="Hawser{name}"}})', "eval_time": "10m",
               "exp_samples": [{"labels": "{}", "value": 1}]}
              for name in ("ConsoleDown", "VirtualServerEmpty", "RealServerDown")]
    (tmp_path / "test").write_text(json.dumps({"rule_files": [lab_cluster.TOP + "/console/alerts.yml"], "tests": [{
        "interval": "1m", "input_series": [{"series": s, "values": v} for s, v in given.items()],
        "promql_expr_test": firing}]}))
    subprocess.run(["promtool", "test", "rules", tmp_path / "test"], check=True)


@pytest.mark.skipif(not shutil.which("promtool"), reason="promtool is in the package prometheus")
def test_the_dashboard_keeps_routers_and_clusters_apart(tmp_path):
    places = ('job="a",router="in"', 'job="a",router="out"', 'job="b",router="far"')
    given = [{"series": f'hawser_lvs_{name}{{{place},virtual="web",server="s"}}', "values": "0+1x10"}
             for name in ("server_up", "connections_total") for place in places]
    targets = [target for panel in json.loads(read_file(lab_cluster.TOP + "/console/dashboard.json"))["panels"]
               for target in panel["targets"]]
    assert all(target["expr"].count("hawser_") == target["expr"].count('{job="$job"}') for target in targets)
    lines = [{"expr": "count(%s)" % target["expr"].replace("$job", "a"), "eval_time": "10m",
              "exp_samples": [{"labels": "{}", "value": 2}]} for target in targets if "_lvs_" in target["expr"]]
    (tmp_path / "test").write_text(json.dumps({"tests": [
        {"interval": "1m", "input_series": given, "promql_expr_test": lines}]}))
    subprocess.run(["promtool", "test", "rules", tmp_path / "test"], check=True)


def test_a_move_and_a_failover_appear_in_the_stream(cluster, console):
    operator = Client(console.port, "operator")
    stream = operator.stream()
    move = {"action": "relocate", "service": "web", "node": "n2"}
    dry = operator.ok("/api/action", dry_run=True, **move)
    assert dry["command"] == "clusvcadm -r web -m n2" and dry["result"]["owner"] == "n2"
    assert cluster.owner("service:web").name == "n1"
    assert operator.ok("/api/action", **move)["ok"]
    assert '"user":"operator","address":"127.0.0.1","action":"relocate"' in console.node.log("console-audit.log")
    until(stream, lambda state: runs_on(state) == ["n2"])
    cluster.lab.node("n2").crash()
    until(stream, lambda state: runs_on(state) == ["n1"])
    assert "<td>service:web</td><td>started</td><td>n1</td>" in status_page(console)[1]


def test_it_answers_on_a_node_without_a_cluster():
    with lab_cluster.make(1, lab_conf.cluster_conf(3)).lab as lab:
        lab.nodes[0].write("/etc/rc.local", "#!/bin/sh\n", 0o755)
        lab.boot()
        console = lab_console.start(lab.nodes[0])
        text = metrics(console)
        assert 'hawser_daemon_up{daemon="corosync"} 0' in text and "\nhawser_quorate" not in text
        assert "Unknown (quorum)" in status_page(console)[1]
        console.close()
