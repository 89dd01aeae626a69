- name: Tutorials
  href: tutorials/
- name: How-to guides
  href: how-to/
- name: Reference
  href: reference/
- name: .NET API
  href: _api/
- name: Concepts
  href: explanation/
- name: Samples
  href: samples/
- name: Internals
  href: internals/
