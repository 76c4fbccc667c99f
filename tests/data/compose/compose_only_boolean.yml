services: {a: {image: x, read_only: yes}}
