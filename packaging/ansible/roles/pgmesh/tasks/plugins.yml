---
# Ansible loads the plugins within a role only if it finds the role by a path. Including this empty file by the role's path
# loads them in a collection too, so one directory works both in the collection and on its own.
[]
