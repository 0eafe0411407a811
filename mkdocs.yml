# The manual as a site: `mkdocs serve`, or `mkdocs build`. docs/README.md is its navigation.
site_name: Aspen
site_dir: build/site
strict: true
hooks: [docs/site_hooks.py]
theme:
  name: material
  font: false  # the site loads nothing from other hosts
  palette: {primary: teal, accent: teal}
plugins:
  - search: {separator: '[\s,:=/`()]+'}  # a flag is one word
markdown_extensions:
  - sane_lists
  - pymdownx.highlight
  - pymdownx.superfences
  - toc: {permalink: true}
