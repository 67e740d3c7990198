namespace: quorate
name: cluster
version: 0.5.0
description: Installs Quorate, forms a cluster and applies its configuration
readme: README.md
authors: [The Quorate authors]
license: [MIT, Apache-2.0]
tags: [linux, infrastructure]
