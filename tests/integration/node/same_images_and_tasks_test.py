"""What containers and tasks take from their image and their node, and what images take from containers: as dockerd."""
import unittest

from same_as_dockerd_test import Engines

BASE = """mkdir base; printf '%s\\n' 'FROM sh:1' 'SHELL ["/bin/sh", "-ec"]' 'LABEL of=image own=image' 'EXPOSE 80' \\
    'VOLUME /data' 'STOPSIGNAL SIGKILL' 'HEALTHCHECK --interval=200ms CMD true' 'ONBUILD RUN true' \\
    'ENTRYPOINT ["env", "A=entrypoint"]' 'CMD ["sh", "-c", "echo A=$A"]' >base/Dockerfile
    DOCKER_BUILDKIT=0 docker build -q -t base:1 base"""
SHOWN = " | jq -c '{Entrypoint, Cmd, ExposedPorts, Volumes, StopSignal, Check: .Healthcheck.Test}'"

IMAGES = {
    "base": BASE + "; field base:1 Config.OnBuild; field base:1 Config.Shell",
    "no entrypoint": "docker run --name plain --entrypoint '' base:1 sh -c 'echo A=$A'; field plain Config" + SHOWN,
    "health check in part": """docker create --name partly --health-retries 7 --health-timeout 2s base:1 >/dev/null
        docker create --name own --health-cmd false base:1 >/dev/null; field partly Config.Healthcheck
        field own Config.Healthcheck; docker commit partly partly:1 >/dev/null; field partly:1 Config.Healthcheck""",
    "merged with the image": """docker create --name merged -e A=1 -l own=typed --expose 81 -v /more -w /tmp -u 5 \\
            --stop-signal TERM --stop-timeout 3 base:1 >/dev/null; docker create --name bare base:1 >/dev/null
        for name in merged bare; do field $name Config | jq -S 'del(.Hostname)'; done""",
    "empty list as entrypoint": """post '/containers/create?name=listed' '{"Image": "base:1", "Entrypoint": []}'
        docker start -a listed; field listed Config.Cmd; field listed Path""",
    "commit without entrypoint": """docker commit -c 'CMD ["echo", "new"]' plain plain:1
        docker run --rm --pull never plain:1; field plain:1 Config""" + SHOWN,
    "commit with entrypoint": """docker create --name old base:1 old words
        for more in 'USER 0' 'CMD ["given"]'; do
            docker commit -c "$more" -c 'ENTRYPOINT ["echo", "new"]' old new:1
            docker run --rm --pull never new:1; done""",
    "moved name": """docker tag sh:1 moved:1; docker create --name moved moved:1 true; docker tag base:1 moved:1
        docker ps -a --filter name=moved --format '{{.Image}}'""",
    "export of hard links": """docker run --name linked sh:1 ln /data/seed /data/second
        docker export linked | tar tv | grep -c ' link to '""",
    "links to names without ASCII": """for flag in -s ''; do
        mkdir c$flag; cd c$flag; echo text >данные; ln $flag данные я
        printf 'FROM sh:1\\nCOPY . /c\\n' >Dockerfile; DOCKER_BUILDKIT=0 docker build -q -t links:1 .; cd ..
        docker run --rm --pull never links:1 stat -c '%F %s' /c/я; done""",
    "string as command": """post '/containers/create?name=word' '{"Image": "base:1", "Entrypoint": "echo",
        "Cmd": "a b"}'; docker start -a word""",
    "read-only source": """mkdir source; docker volume create -o type=none -o o=bind,ro -o device=$PWD/source fixed
        docker run -d --name holder -v fixed:/m sh:1 sleep 1000; docker exec holder touch /m/f
        docker run --rm -v $(docker volume inspect -f '{{.Mountpoint}}' fixed):/m sh:1 touch /m/f; ls source""",
    "restricted source": """docker volume create -o type=tmpfs -o device=tmpfs -o o=noexec,nosuid,nodev restricted
        docker run --rm -v restricted:/m sh:1 grep ' /m ' /proc/mounts | grep -o 'no[a-z]*'""",
    "folder mounted on a file": """docker run --name wrong -v $PWD:/etc/passwd sh:1 true 2>/dev/null
        field wrong State.ExitCode""",
    "own DNS server": "docker run --rm --dns 192.0.2.53 --dns-search . sh:1 grep '^[a-z]' /etc/resolv.conf | sort",
}

# dockerd asks a registry for the image of a task, unless it is named by its id.
SERVICES = """
shell=$(field sh:1 Id | jq -r .); image=$(field task:1 Id 2>/dev/null | jq -r .)
create() { docker service create -d --no-resolve-image --restart-condition none --name "$@" >/dev/null; }
reaches() { wait_for "docker service ps --format '{{.CurrentState}}' $1 | grep $2"; }
container_of() { docker ps -aq --no-trunc --filter name=$1; }
"""
TASKS = {name: SERVICES + command for name, command in {
    "swarm": BASE.replace("base", "task") + "; docker swarm init --advertise-addr 127.0.0.1 >/dev/null",
    "start": "create web --container-label own=service $image sleep 1000; reaches web Running",
    "configuration": "field $(container_of web) Config" + SHOWN,
    "labels": "field $(container_of web) Config.Labels | jq -c '[.of, .own]'",
    "list": """docker ps --filter label=of=image --filter expose=80 --format '{{.Ports}}'
        docker service ps -q --filter desired-state=Running web | wc -l; docker node ls -q -f role=Manager | wc -l""",
    "address": """web=$(container_of web)
        docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' $web >address
        docker exec $web ip -4 address show eth0 | grep -c "inet $(cat address)/" """,
    "commit": "docker commit $(container_of web) web:1; field web:1 Config" + SHOWN,
    "exit codes of failed starts": """create missing $shell nope; create denied $shell /data/seed
        create user -u nope $shell id
        for name in missing denied user; do reaches $name Failed
            field $(docker service ps -q $name) Status.ContainerStatus.ExitCode; done""",
    "no entrypoint": """post /services/create '{"Name": "bare", "TaskTemplate": {"RestartPolicy": {"Condition": "none"},
        "ContainerSpec": {"Image": "'$image'", "Command": [""], "Args": ["sh", "-c", "echo A=$A"]}}}' >/dev/null
        reaches bare Complete; docker logs $(container_of bare)""",
    "end": """docker service rm $(docker service ls -q) >/dev/null; wait_for '[ -z "$(docker ps -aq)" ]'
        docker create sh:1 true""",
}.items()}


class ImagesAndTasksTest(Engines):
    def test_images(self):
        self.compare(IMAGES)

    def test_tasks(self):
        self.compare(TASKS)


if __name__ == "__main__":
    unittest.main()
