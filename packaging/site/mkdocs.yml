# Builds the manual as a static site: npm run docs:site. hooks.py chooses the pages and makes the menu.
site_name: baton
site_description: High-availability daemon and link monitor for Linux
docs_dir: ../../docs
site_dir: ../../dist/site
strict: true
# A browser that opens the site from the disk does not look for index.html in a directory.
use_directory_urls: false
hooks: [hooks.py]
theme:
  name: material
  custom_dir: theme
  # The theme would otherwise load its fonts from the Internet.
  font: false
  palette: { primary: blue-grey }
  features: [navigation.tabs]
extra_css: [assets/manual.css]
plugins:
  - search:
      # Dots separate words too, so that a search finds each part of a configuration key.
      separator: '[\s\-.,:;/=()\[\]{}"]+'
markdown_extensions:
  - tables
  - toc: { permalink: true }
  - pymdownx.escapeall: { hardbreak: true }
  - pymdownx.highlight
  - pymdownx.superfences
