"""The same commands on dockerd and on skeind have the same results, except for those in engine_differences.py."""
import fnmatch
import json
import os
import unittest

import shell_image
from engine_differences import INTENDED
from lab import Lab
from old_engine import DockerDaemon
from two_engines import differences

SERVER = "sh -c 'httpd -p 80 -h /data; exec sleep 1000'"
CHECKS = """
checked() { name=$1; shift; docker run -d --name $name --network none --health-interval 300ms "$@" sh:1 sleep 1000; }
becomes() { wait_for "api /containers/$1/json | grep '.Health.:..Status.:.$2.,'"; }
last_check() { field $1 State.Health | jq -c '[.Status, (.Log[-1] | .ExitCode, .Output)]'; }
events() { docker events --since 1 --until $(date +%s.%N) --filter container=$1 --format '{{.Action}}'; }
"""

# A container is removed when its results have been read: dockerd keeps only 256 events, three for each check.
HEALTH = {name: CHECKS + command for name, command in {
    "health: healthy": """checked well --health-cmd 'echo out; test ! -e /tmp/sick' --health-retries 2
        becomes well healthy; last_check well""",
    "health: unhealthy": "docker exec well touch /tmp/sick; becomes well unhealthy; last_check well",
    "health: recovered": "docker exec well rm /tmp/sick; becomes well healthy; field well State.Health.FailingStreak",
    "health: events": "wait_for '[ $(events well | grep -c ^health) -ge 3 ]'; events well | grep ^health",
    "health: events of checks": "events well | grep -o '^exec_.*/bin/sh' | sort -u",
    "health: ps": "docker ps --filter health=healthy --format '{{.Status}}' | sed 's/Up .* (/(/'",
    "health: five results": """wait_for '[ $(field well State.Health.Log | jq length) -ge 5 ]'
        field well State.Health.Log | jq -c '[length, (.[0] | keys)]'""",
    "health: config": "field well Config.Healthcheck",
    "health: stopped": "docker stop -t 0 well; field well State.Health.Status; docker ps -aq --filter health=healthy",
    "health: timeout": """checked slow --health-cmd 'exec sleep 3' --health-timeout 200ms --health-retries 1
        becomes slow unhealthy; last_check slow; docker rm -f slow""",
    "health: start period": """post '/containers/create?name=early' '{"Image": "sh:1", "Cmd": ["sleep", "1000"],
        "Healthcheck": {"Test": ["CMD-SHELL", "exit 7"], "Interval": 300000000, "StartInterval": 300000000,
                        "StartPeriod": 3600000000000, "Retries": 1}}' >/dev/null
        docker start early; wait_for '[ $(field early State.Health.Log | jq length) -ge 2 ]'
        field early State.Health.FailingStreak; last_check early; docker rm -f early""",
    "health: long output": """checked long --health-cmd 'yes | head -c 9000'; becomes long healthy
        field long State.Health.Log | jq -c '.[-1].Output | [length, .[-4:]]'; docker rm -f long""",
    "health: user": """checked who --health-cmd 'id; pwd; echo $A $HOME' -u ana -w /data -e A=b
        becomes who healthy; last_check who""",
    "health: paused": "docker pause who; field who State.Health.Status; docker unpause who; docker rm -f who",
    "health: none": """docker create --name none --no-healthcheck sh:1 true; field none Config.Healthcheck
        docker ps -a --filter health=none --format '{{.Names}}'""",
    "health: too short": "docker create --health-cmd true --health-interval 1us sh:1 true",
    "health: missing program": """post '/containers/create?name=lost' '{"Image": "sh:1", "Cmd": ["sleep", "1000"],
        "Healthcheck": {"Test": ["CMD", "/nope"], "Interval": 300000000, "Retries": 1}}' >/dev/null
        docker start lost; becomes lost unhealthy; field lost State.Health.Log | jq '.[-1].ExitCode'""",
}.items()}

EXEC = {
    "exec: start":
        "docker run -d --name box --hostname box --network none -e A=1 -w /data --group-add 77 sh:1 sleep 1000",
    "exec: variables": "docker exec -e B=2 -e A=3 box env | sort",
    "exec: variables with a terminal": "docker exec -t box env | sort",
    "exec: status": "docker exec box sh -c 'exit 42'",
    "exec: signal": "docker exec box sh -c 'kill -9 $$'",
    "exec: streams": "docker exec box sh -c 'echo out; echo err >&2' 2>/dev/null",
    "exec: input": "printf 'a\\nb' | docker exec -i box wc -c",
    "exec: no input": "echo a | docker exec box wc -c",
    "exec: user": "for u in ana 1000 1234 ana:staff 1234:5678; do docker exec -u $u box sh -c 'id; echo $HOME'; done",
    "exec: unknown user": "docker exec -u nobody box id",
    "exec: folder": "docker exec box pwd; docker exec -w /tmp box pwd",
    "exec: missing folder": "docker exec -w /nope box pwd",
    "exec: relative folder": "docker exec -w tmp box pwd",
    "exec: missing program": "docker exec box nope",
    "exec: not executable": "docker exec box /data/seed",
    "exec: capabilities":
        "for u in root ana; do docker exec -u $u box grep -E '^Cap(Prm|Eff|Bnd)' /proc/self/status; done",
    "exec: umask": "docker exec box sh -c umask",
    "exec: detached": "docker exec -d box touch /tmp/made; wait_for 'docker exec box test -e /tmp/made'",
    "exec: created": """api /containers/box/exec -H 'Content-Type: application/json' \
        -d '{"Cmd": ["sh", "-c", "exit 3"], "User": "ana"}' | jq -r .Id >exec-id; api /exec/$(cat exec-id)/json""",
    "exec: listed": "field box ExecIDs",
    "exec: ended": """post /exec/$(cat exec-id)/start '{"Detach": true}' >/dev/null
        wait_for 'api /exec/$(cat exec-id)/json | jq -e ".ExitCode == 3"'; api /exec/$(cat exec-id)/json""",
    "exec: not listed after its end": "field box ExecIDs",
    "exec: started twice": """post /exec/$(cat exec-id)/start '{"Detach": true}'""",
    "exec: no command": "post /containers/box/exec '{}'",
    "exec: unknown id": "api /exec/nope/json -w '%{http_code}'",
    "exec: paused": "docker pause box; docker exec box true; echo $?; docker unpause box",
    "exec: ends with the container": """docker exec box sh -c 'touch /tmp/runs; sleep 1000' &
        wait_for 'docker exec box test -e /tmp/runs'; docker kill box >/dev/null; wait $!""",
    "exec: stopped": "docker exec box true",
    "exec: removed": "docker rm box; api /exec/$(cat exec-id)/json -o /dev/null -w '%{http_code}'",
}

INSPECT = {
    "inspect: created": """docker create --name plain --hostname plain sh:1 sleep 1000 >/dev/null
        docker inspect plain | jq '.[0]'""",
    "inspect: running": "docker start plain >/dev/null; docker inspect plain | jq '.[0] | {State, NetworkSettings}'",
    "inspect: killed": """docker kill plain >/dev/null; docker wait plain >/dev/null
        docker inspect plain | jq '.[0] | {State, NetworkSettings}'""",
    "inspect: options": """docker network create --subnet 10.9.0.0/24 net >/dev/null
        docker run -d --name full --network net --network-alias other --ip 10.9.0.9 -u ana -w /tmp -e A=b -l k=v \
            -v named:/data -v /etc/passwd:/p:ro --mount type=tmpfs,dst=/t,tmpfs-size=1m --tmpfs /u -v /anonymous \
            -m 64m --cpu-shares 512 --pids-limit 50 --ulimit nofile=100:200 --cap-add net_admin --cap-drop chown \
            --restart on-failure:3 --stop-signal SIGINT --stop-timeout 3 --read-only --add-host a:10.0.0.1 \
            --dns 10.9.0.53 --shm-size 8m --sysctl net.ipv4.ip_forward=0 --expose 99/udp --domainname example.test \
            --security-opt no-new-privileges --log-opt max-size=1m --entrypoint sleep sh:1 1000 >/dev/null
        docker inspect full | jq '.[0] | {Path, Args, Config, HostConfig: (.HostConfig | .Binds |= sort),
                                          NetworkSettings, Mounts: (.Mounts | map({(.Destination): .}) | add)}'""",
    "inspect: listed": """api '/containers/json?filters=%7B%22name%22:%5B%22full%22%5D%7D' |
        jq '.[0] | del(.Created, .Status, .Mounts)'""",
    "inspect: network": "docker network inspect net | jq '.[0]'",
    # Each has its own subnet, because dockerd does not release that of a refused network. For an address that it cannot
    # parse, dockerd answers 500 and Skein 400.
    "inspect: auxiliary addresses": """for each in 1:10.7.9.5 2:router 3:10.7.3.5; do net=10.7.${each%:*}
        post /networks/create '{"Name": "aux", "IPAM": {"Config": [{"Subnet": "'$net'.0/24", "Gateway": "'$net'.1",
            "AuxiliaryAddresses": {"a": "'${each#*:}'"}}]}}' | grep -oE 'master pool|non parsable|^403$'
        done; field aux IPAM.Config""",
    "inspect: volume": "docker volume inspect named | jq '.[0]'",
    "inspect: image": "docker image inspect sh:1 | jq '.[0]'",
    "inspect: failed start": """docker run --name failed sh:1 /nope >/dev/null 2>&1; echo $?
        field failed State.ExitCode; field failed State.Status""",
    "inspect: restarts": """docker run -d --name again --network none --restart on-failure:2 sh:1 false >/dev/null
        wait_for 'has again RestartCount 2 && has again State.Status \\"exited\\"'; field again State""",
    "inspect: size": """docker run --name sized --network none sh:1 sh -c 'head -c 5000 /dev/zero >/tmp/f'
        docker inspect --size --format '{{.SizeRw}}' sized; docker diff sized""",
    "inspect: missing": "docker inspect nope; docker container inspect nope; docker network inspect nope",
}

# Only the fact of a refusal is compared: the texts differ, and dockerd has status 500 for most. The last command
# creates a container, because the clean-up of compare() needs one.
SUBNETS = {
    "subnets: refused": """for entry in '"Gateway": "10.6.1.1"' '"IPRange": "10.6.2.0/25"' \
            '"AuxiliaryAddresses": {"a": "10.6.3.2"}' '"Subnet": "10.6.4.0/24", "Gateway": "10.6.4.255"'; do
        post /networks/create '{"Name": "bad", "IPAM": {"Config": [{'"$entry"'}]}}' | grep -c message; done""",
    "subnets: multicast": "docker network create --ipv6 --subnet ff05::/64 multicast >/dev/null 2>&1",
    "subnets: broadcast address": """docker network create --subnet 10.6.6.0/24 six >/dev/null
        for last in 254 255; do docker run --rm --network six --ip 10.6.6.$last sh:1 true 2>&1 | grep -c 'in use'; done
        docker create sh:1 true >/dev/null""",
}

LINKS = {
    "links: start": "docker run -d --name db --hostname dbhost --expose 80 --expose 53/udp -e KEY=v sh:1 " + SERVER,
    "links: variables": "docker run --rm --name app --hostname app --link db:my-db sh:1 env | sort",
    "links: hosts": "docker run -d --name app --link db:store sh:1 sleep 1000; docker exec app grep store /etc/hosts",
    "links: reached": "wait_for 'docker exec app wget -qO- store/seed'",
    "links: variables of exec": "docker exec app env | grep -c ^STORE_",
    "links: inspect": "field app HostConfig.Links",
    "links: names": "docker ps --no-trunc --format '{{.Names}}' | tr , '\\n' | sort",
    "links: by the name of the link": "field app/store Name",
    "links: by the name of no link": "docker inspect --type container app/nope",
    "links: renamed": "docker rename db db2; field app HostConfig.Links; docker rename db2 db",
    "links: new address":
        """docker kill db; docker wait db; docker run -d --name between sh:1 sleep 1000; docker start db
        docker exec app grep store /etc/hosts | grep -cw $(field db NetworkSettings.IPAddress | jq -r .)""",
    "links: removed": "docker rm --link app/store; field app HostConfig.Links; field db State.Status",
    "links: missing": "docker create --link nope sh:1 true",
    "links: stopped": "docker create --name off sh:1 true; docker run --rm --name on --link off sh:1 true",
    "links: host network": "docker create --network host --link db sh:1 true",
    "links: own network": """docker network create --subnet 10.8.0.0/24 linked; docker network connect linked db
        docker run --rm --network linked --link db:alias sh:1 sh -c 'wget -qO- alias/seed; env | grep -c ALIAS'""",
}

PORTS = {
    "ports: start":
        "docker run -d --name web -p 8080:80 -p 127.0.0.1:8081:80 -p 8053:53/udp -p 9000-9001:90-91 sh:1 " + SERVER,
    "ports: reached": """wait_for 'curl -f 127.0.0.1:8080/seed'
        for a in 127.0.0.1:8081 172.17.0.1:8080 172.17.0.1:8081; do get $a/seed; done""",
    "ports: by IPv6": "get '[::1]:8080/seed'",
    "ports: from a container": "docker exec web timeout 10 wget -qO- 172.17.0.1:8080/seed",
    "ports: port": "docker port web | sort; docker port web 53/udp; docker port web 81",
    "ports: ps": "docker ps --format '{{.Ports}}'",
    "ports: filters": """for f in publish=8080 publish=80 expose=80 expose=53/udp publish=9000-9005; do
        echo $f $(docker ps -qf $f); done""",
    "ports: inspect": """docker inspect web | jq '.[0] | {Ports: (.NetworkSettings.Ports | map_values(sort)),
        Asked: .HostConfig.PortBindings, Exposed: .Config.ExposedPorts}'""",
    "ports: taken": "docker run -d --name second -p 8080:80 sh:1 sleep 1000",
    "ports: state after taken":
        "field second State.Status; field second State.ExitCode; field second State.Error | grep -c allocated",
    "ports: taken on one address": "docker run --rm -p 127.0.0.1:8080:80 sh:1 true 2>/dev/null",
    "ports: other address": "docker run --rm -p 127.0.0.2:8081:80 sh:1 true",
    "ports: foreign address": "docker run --rm -p 192.0.2.1:8082:80 sh:1 true 2>/dev/null",
    "ports: from a range": "docker run -d --name range -p 9000-9003:80 sh:1 sleep 1000; docker port range",
    "ports: chosen": """docker run -d --name all -P --expose 70 -p 127.0.0.1::71 sh:1 sleep 1000
        docker port all | sort | sed -E 's/:[3-6][0-9]{4}$/:HIGH/'; field all HostConfig.PortBindings""",
    "ports: only exposed": "docker run -d --name inner --expose 70 sh:1 sleep 1000; field inner NetworkSettings.Ports",
    "ports: host network": "docker run -d --name host --network host -p 8090:80 sh:1 sleep 1000; docker port host",
    "ports: no network": "docker run -d --name alone --network none -p 8091:80 sh:1 sleep 1000; docker port alone",
    "ports: shared network": "docker create --network container:web -p 8092:80 sh:1 true",
    "ports: bad number": """post /containers/create '{"Image": "sh:1", "Cmd": ["true"],
        "HostConfig": {"PortBindings": {"80/tcp": [{"HostPort": "70000"}]}}}'""",
    "ports: stopped": "docker kill web; docker wait web; docker port web; get 127.0.0.1:8080/seed; docker start second",
}

# What a running container sees, and keeps of its own changes.
INSIDE = {
    "inside: networks": """docker network create --subnet 10.1.0.0/24 b1; docker network create --subnet 10.2.0.0/24 b2
        docker network create --subnet 10.3.0.0/24 -o com.docker.network.bridge.host_binding_ipv4=127.0.0.1 a0
        docker run -d --name own --cap-add NET_ADMIN --network b1 sh:1 sleep 1000; docker network connect b2 own
        docker exec own sh -c 'ip route add 192.0.2.0/24 via 10.2.0.9; ip route replace default via 10.2.0.9
            ip link set eth1 mtu 1300; echo nameserver 10.2.0.53 >/etc/resolv.conf'""",
    "inside: disconnected": """docker network disconnect b1 own; docker rename own own2; docker rename own2 own
        docker exec own sh -c 'ip route; cat /sys/class/net/eth1/mtu /etc/resolv.conf'""",
    "inside: restarted": "docker restart -t 0 own; docker exec own ls /sys/class/net | grep eth",
    "inside: default address of ports": """docker run -d --name web --network b1 -p 8080:80 sh:1 sleep 1000
        docker network connect a0 web; docker network disconnect a0 web; docker port web | grep -c 0.0.0.0""",
    "inside: shared network":
        """docker run -d --name vpn --sysctl net.ipv4.ip_unprivileged_port_start=80 sh:1 sleep 1000
        docker run -d --name behind --network container:vpn sh:1 sleep 1000
        docker exec vpn sh -c 'echo nameserver 10.2.0.53 >/etc/resolv.conf; echo 10.2.0.7 peer >>/etc/hosts'
        docker exec behind sh -c 'cat /proc/sys/net/ipv4/ip_unprivileged_port_start /etc/resolv.conf
            grep peer /etc/hosts'""",
    "inside: shared in a chain": """docker run -d --name third --network container:behind sh:1 sleep 1000
        echo 10.2.0.8 later >>$(field behind HostsPath | jq -r .); docker exec third grep later /etc/hosts
        docker restart -t 0 third; docker kill third; docker wait third
        docker cp third:/etc/hosts - | tar xO | grep later""",
    "inside: renamed without the owner": "docker kill vpn; docker wait vpn; docker rename behind behind2",
    "inside: read-only": """docker run --rm --read-only sh:1 sh -c 'for name in hosts hostname resolv.conf; do
        echo >>/etc/$name; done'""",
    "inside: home":
        """docker run -d --name ana -u ana -e HOME=/h --health-cmd 'id -G | grep 77' --health-interval 300ms \\
            --health-retries 100 sh:1 sleep 1000
        docker exec -u root ana env | grep ^HOME; docker exec -u ana own env | grep ^HOME""",
    "inside: empty home": """docker run -d --name homeless -u ana -e HOME= sh:1 sleep 1000
        for flag in -e=A=b -e=HOME= -u=root; do docker exec $flag homeless env | grep ^HOME; done
        docker run --rm -e HOME= sh:1 env | grep ^HOME""",
    "inside: connected to none": """docker run -d --name late --network none -p 8081:80 sh:1 sleep 1000
        docker network connect b1 late; docker network connect none own""",
    "inside: connected later": """docker network disconnect none late; docker network connect b2 late
        docker exec late sh -c 'ip route | grep default; grep ^name /etc/resolv.conf'
        docker port late | grep -c 0.0.0.0; docker restart -t 0 late
        field late NetworkSettings.Networks | jq -c keys""",
    "inside: back to none": """docker network disconnect b2 late; docker network connect none late
        docker exec late ip route; docker port late; field late NetworkSettings.Networks | jq -c keys""",
    "inside: mounted accounts": """echo bob:x:5:6::/b:/bin/sh >accounts
        docker run -d --name bob -u 5 -v $PWD/accounts:/etc/passwd:ro sh:1 sleep 1000; docker exec bob id -g""",
    "inside: copy over a mounted file": """echo other >other
        for name in passwd hosts; do docker cp other bob:/etc/$name 2>&1 | grep -c busy; done
        docker cp other bob:/etc/group >/dev/null 2>&1; docker exec bob cat /etc/passwd /etc/group""",
    "inside: new group":
        """docker exec -u 0 ana sh -c 'echo new:x:77:ana >>/etc/group'; docker exec ana id -G | grep -cw 77
        wait_for 'has ana State.Health.Status \\"healthy\\"'""",
}

SETTINGS = {
    "bip": "10.7.0.1/24", "fixed-cidr": "10.7.0.128/25", "mtu": 1400, "ip": "127.0.0.1", "icc": False,
    "default-address-pools": [{"base": "10.6.0.0/16", "size": 26}], "host-gateway-ip": "10.7.0.77",
    "dns": ["10.7.0.53"], "dns-search": ["example.test"], "dns-opts": ["ndots:2"], "labels": ["a=b"],
    "default-ulimits": {"nofile": {"Name": "nofile", "Soft": 500, "Hard": 600}}, "default-shm-size": "16M",
    "log-driver": "local", "log-opts": {"max-size": "1m"}, "no-new-privileges": True,
    "insecure-registries": ["registry.test:5000", "10.5.0.0/16"], "registry-mirrors": ["https://mirror.test"],
}
DAEMON_JSON = {
    "daemon.json: start": "docker run -d --name one -p 8080:80 --add-host gate:host-gateway sh:1 " + SERVER,
    "daemon.json: address": """docker exec one sh -c 'ip -4 addr show eth0; ip route' |
        grep -Eo '(mtu|inet|via) [^ ]*'""",
    "daemon.json: resolver": "docker exec one grep '^[a-z]' /etc/resolv.conf | sort",
    "daemon.json: host gateway": "docker exec one grep gate /etc/hosts",
    "daemon.json: limits": """docker exec one sh -c 'ulimit -Hn; grep NoNewPrivs /proc/self/status
        stat -f -c %b /dev/shm'""",
    "daemon.json: new privileges":
        "docker run --rm --security-opt no-new-privileges:false sh:1 grep NoNewPrivs /proc/self/status",
    "daemon.json: port": "docker port one",
    "daemon.json: inspect":
        "field one HostConfig | jq '{LogConfig, ShmSize, Ulimits, Dns, DnsSearch, SecurityOpt, ExtraHosts}'",
    "daemon.json: other log driver":
        "docker create --name two --log-driver json-file sh:1 true >/dev/null; field two HostConfig.LogConfig",
    "daemon.json: bridge": "docker network inspect bridge | jq '.[0] | {IPAM, Options}'",
    "daemon.json: pool": "docker network create pooled >/dev/null; field pooled IPAM.Config",
    "daemon.json: own network":
        """docker run -d --name three --network pooled -p 8081:80 sh:1 sleep 1000; docker port three
        docker exec three sh -c "cat /sys/class/net/eth0/mtu; grep '^[a-z]' /etc/resolv.conf | sort" """,
    "daemon.json: info": """docker info --format '{{json .}}' | jq '{Labels, LoggingDriver, SecurityOptions,
        RegistryConfig: (.RegistryConfig | .InsecureRegistryCIDRs |= sort)}'""",
}


def listed(key, table):
    return [pattern for patterns in table.values() for pattern in patterns if fnmatch.fnmatchcase(key, pattern)]


class Engines(unittest.TestCase):
    settings = {}

    @classmethod
    def setUpClass(cls):
        lab = Lab()
        cls.addClassCleanup(lab.clean)
        cls.dockerd, cls.skeind = lab.daemon("dockerd", kind=DockerDaemon), lab.daemon("skeind")
        path = os.path.join(cls.skeind.home, "daemon.json")
        with open(path, "w", encoding="utf-8") as file:
            json.dump(cls.settings, file)
        cls.dockerd.config_file = path
        cls.skeind.flags += ["--config-file", path]
        for engine in (cls.dockerd, cls.skeind):
            shell_image.load(engine.start(), name="sh:1")

    def compare(self, steps):
        found = differences(self.dockerd, self.skeind, {**steps, "clean": "docker rm -f $(docker ps -aq) >/dev/null"})
        new = ["%s\n    dockerd: %s\n    skeind:  %s" % (key, *pair) for key, pair in found.items()
               if not listed(key, INTENDED)]
        self.assertFalse(bool(new), "\n" + "\n".join(new))


class DefaultSettingsTest(Engines):
    def test_health(self):
        self.compare(HEALTH)

    def test_exec(self):
        self.compare(EXEC)

    def test_inspect(self):
        self.compare(INSPECT)

    def test_inside(self):
        self.compare(INSIDE)

    def test_subnets(self):
        self.compare(SUBNETS)

    def test_links(self):
        self.compare(LINKS)

    def test_ports(self):
        self.compare(PORTS)


class DaemonJsonTest(Engines):
    settings = SETTINGS

    def test_settings(self):
        self.compare(DAEMON_JSON)
