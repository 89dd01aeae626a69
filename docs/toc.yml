- name: Tutorials
  href: tutorials/
- name: How-to guides
  href: how-to/
- name: Reference
  href: reference/
- name: .NET types
  href: _api/
- name: Explanation
  href: explanation/
- name: Samples
  href: samples/
