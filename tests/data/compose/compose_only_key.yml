version: "3.8"
services: {a: {image: x, deploy: {resources: {limits: {pids: 2}}}}}
