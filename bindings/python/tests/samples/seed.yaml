topics:
  - name: stock
    records: [of the run]
  - name: orders
    partitions: 3
    records: [billed long ago]
groups:
  - id: billing
    offsets: { orders: latest }
