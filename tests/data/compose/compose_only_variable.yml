services: {a: {image: x, labels: {a: "pa$5word"}}}
