# SPDX-License-Identifier: Apache-2.0
#
# The resources that docs/production.md recommends. Two fifths of this memory give the full default heap of 3 GiB.
resources:
  requests:
    cpu: "2"
    memory: 7680Mi
  limits:
    memory: 7680Mi
