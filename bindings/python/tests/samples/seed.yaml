topics:
  - name: stock
    records: [of the run]
  - name: orders
    partitions: 3
    # Not yet, because a live group gets them again in each test: records: [billed long ago]
groups:
  - id: billing
    offsets: { orders: latest }
