services: {a: {image: x, cap_add: [a, a]}}
