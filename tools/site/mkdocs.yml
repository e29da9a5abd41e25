# The settings of Zensical. prepare.py appends `nav`, the list of pages, from docs/README.md.
site_name: Stormglass
site_description: Deterministic simulation testing of distributed systems
docs_dir: pages
site_dir: html
use_directory_urls: false

theme:
  # The site loads nothing from other hosts.
  font: false
  icon:
    logo: lucide/cloud-lightning
  features: [navigation.footer, search.highlight]
  palette:
    - { media: "(prefers-color-scheme: light)", scheme: default }
    - { media: "(prefers-color-scheme: dark)", scheme: slate }

markdown_extensions:
  - tables
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      # GitHub's anchors, so that a link works in the repository and on the site.
      slugify: !!python/object/apply:pymdownx.slugs.slugify { kwds: { case: lower } }

