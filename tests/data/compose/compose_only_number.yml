services: {a: {image: x, deploy: {replicas: "2"}}}
