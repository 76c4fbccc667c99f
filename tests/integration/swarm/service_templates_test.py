"""Templates in services and configs give what they give with dockerd, and the same ones are refused."""
import json
import unittest

import shell_image
from lab import Lab, wait_until
from old_engine import old_engine

TAKEN = r"""
backup-{{"{{"}} .Extension }}
{{`{{.Name}}`}} {{"}}"}} {{"a\tb\x41\u00fc\101\"\\"}} {{'a'}} {{0x10}} {{-3}} {{1.5}} {{true}}
{{.Service.Name | printf "%s-%03s" "x"}} {{printf "%5d|%-5s|%q|%v|%x|%.2s|%%|%d" 42 "a" "b" 7 "hi" "abc" "s"}}
{{if eq .Task.Slot "2" "1"}}primary{{else if ne .Task.Slot "3"}}b{{else}}c{{end}}
{{join "-" .Service.Name .Task.Slot "z"}} {{len .Service.Labels}} {{slice .Service.Name 1 3}} {{index "abc" 1}}
{{range $k, $v := .Service.Labels}}{{$k}}={{$v}};{{end}} {{.Service.Labels}}
{{range .Service.Labels}}{{if eq . "1"}}{{continue}}{{end}}{{.}}{{break}}{{end}}
{{with index .Service.Labels "no"}}{{.}}{{else}}none{{end}} {{or (index .Service.Labels "no") "default"}}
{{$a := 1}}{{if true}}{{$a = 2}}{{end}}{{if true}}{{$a := 3}}{{end}}{{$a}} {{and 1 0}} {{not ""}} {{lt 1 2}}
a {{- /* note }} */ -}} b {{- 3 -}} c {{print 1 2 "x" 3}} {{(.Node).Platform.OS}}
{{with .Task}}{{$.Service.Name}}{{end}}
{{define "t"}}<{{.}}>{{end}}{{template "t" .Task.Slot}}{{block "b" "x"}}[{{.}}]{{end}}
{{html "<a&'>"}} {{js "a'<=\""}} {{urlquery "a b/c~"}}
""".strip().splitlines()
REFUSED = ["{{.Nope}}", "{{.Task.Nope}}", "{{upper .Task.ID}}", "{{if true}}", "{{end}}", "{{.Task.ID", '{{"a}}',
           "{{}}", "{{$x}}", "{{eq .Task.Slot 1}}", '{{secret "s"}}', '{{.Task.ID "x"}}', '{{template "no"}}', "{{(1}}"]
CONFIG = '{{if eq (env "MODE") "a"}}{{secret "word" | printf "%q"}}{{end}} {{.Task.Slot}}'


class ServiceTemplatesTest(unittest.TestCase):
    def outcome(self, node):
        shell_image.load(node)
        node.docker("swarm", "init", "--advertise-addr", "127.0.0.1")
        node.docker("secret", "create", "word", "-", typed="open")
        node.docker("config", "create", "--template-driver", "golang", "file", "-", typed=CONFIG)
        variables = [word for number, text in enumerate(TAKEN) for word in ("-e", "T%02d=%s" % (number, text))]
        node.docker("service", "create", "-d", "--no-resolve-image", "--name", "shop", "--label=b=2", "--label=a=1",
                    "--label=c=3", "--secret", "word", "--config", "file", "-e", "MODE=a", *variables,
                    shell_image.NAME, "sleep", "99")
        container = wait_until(lambda: node.docker("ps", "-q"), lambda: node.tasks("shop", running=False))
        seen = json.loads(node.docker("inspect", "-f", "{{json .Config.Env}}", container))
        taken = []
        for text in REFUSED:
            spec = {"TaskTemplate": {"ContainerSpec": {"Image": "x", "Env": ["A=" + text]}}}
            taken += [text] if node.http("POST", "/v1.41/services/create", spec)[0] == 201 else []
        return sorted(each for each in seen if each[0] == "T"), node.docker("exec", container, "cat", "/file"), taken

    def test_they_are_as_with_dockerd(self):
        self.maxDiff = None
        with Lab() as lab:
            own = self.outcome(lab.daemon().start())
            self.assertEqual(own[0][0], "T00=backup-{{ .Extension }}")
            self.assertEqual(own[1:], ('"open" 1', []))
            self.assertEqual(own, self.outcome(old_engine(lab)))


if __name__ == "__main__":
    unittest.main()
