topics:
  - name: menu
    recordsFile: menu.jsonl
