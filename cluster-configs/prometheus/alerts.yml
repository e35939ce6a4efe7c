# Alert rules for Prometheus. Scrape /metrics of every node, and list this file under rule_files.
# All nodes report the same names and replicas, so these rules take the worst report.
groups:
  - name: arbutus
    rules:
      - alert: ArbutusUpdateFailed
        expr: max by (name) (arbutus_update_failed) == 1
        for: 30m
        annotations:
          summary: "{{ $labels.name }} is not up to date; see arbutus schedule show {{ $labels.name }}"
      - alert: ArbutusScheduleNotChecked
        expr: >
          time() - max by (name) (arbutus_schedule_success_timestamp_seconds)
            > 2 * max by (name) (arbutus_schedule_interval_seconds)
          unless max by (name) (arbutus_schedule_paused) == 1
        for: 30m
        annotations:
          summary: "{{ $labels.name }} has had no successful check for two intervals"
      - alert: ArbutusDiskFault
        expr: arbutus_disk_state{state="ok"} == 0
        for: 5m
        annotations:
          summary: "The {{ $labels.folder }} folder of {{ $labels.instance }} has a fault; see arbutus members"
      - alert: ArbutusDiskNearlyFull
        expr: arbutus_disk_free_bytes / arbutus_disk_bytes < 0.1
        for: 30m
        annotations:
          summary: "Less than a tenth of the disk of {{ $labels.instance }} is free"
      - alert: ArbutusResultsOffline
        expr: max(arbutus_mosaics{copies="0"}) > 0
        for: 5m
        annotations:
          summary: "{{ $value }} results are on no live node"
      # A cluster of one node has one replica of each result by design.
      - alert: ArbutusResultsOnOneNode
        expr: >
          max(arbutus_mosaics{copies="1"}) > 0
          and max(sum by (instance) (arbutus_members{state!="left"})) > 1
        for: 1h
        annotations:
          summary: "{{ $value }} results have only one replica"
