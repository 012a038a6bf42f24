# Rules for Prometheus, which scrapes all servers under the job "sluice": docs/watching.md. Limits are to begin with; change them.
groups:
  - name: sluice
    rules:
      - alert: SluiceServerDown
        expr: up{job="sluice"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "Start it again; the last lines of its log say why it ended. Others take its partitions over meanwhile."

      - alert: SluiceNoMetaLeader
        expr: absent(meta_is_leader == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No meta server leads: clients find no partitions, and loads stand still"
          description: "See that more than half of the meta servers run and reach each other, also on their port + 1000."

      - alert: SluicePartitionsUnreadable
        expr: unreadable_partitions > 0 and meta_is_leader == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions have no primary that answers"
          description: "Start the replica servers that are dead; 'ls -d' in the shell names the apps, 'ddd_diagnose' what is lost. An app with the status RESTORE_FAILED must be restored again, or dropped."

      - alert: SluicePartitionsLackReplicas
        expr: partially_lost_partitions > 0 and meta_is_leader == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions have had too few replicas for 30 minutes"
          description: "Bring dead replica servers back or add one; 'remote_command -t meta-server meta.replica-errors' says why replicas fail."

      - alert: SluiceDiskNearlyFull
        expr: disk_available_bytes / disk_size_bytes < 0.15
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of disk {{ $labels.directory }} on {{ $labels.instance }} is free"
          description: "Add servers or drop apps: below disk_min_available_space_ratio (10 %) writes are refused."

      - alert: SluiceDiskGone
        expr: disk_size_bytes == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.directory }} on {{ $labels.instance }} cannot be used"
          description: "Mend or replace its disk, and start the server again: until then partitions lack the replicas there."

      - alert: SluiceServerFull
        expr: total_replicas >= replicas_max
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} takes no more replicas: it has {{ $value }}"
          description: "Raise its limit of open files (ulimit -n) and start it again, or add servers."

      - alert: SluiceClockOffset
        expr: abs(node_clock_offset_ms) > 5000
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The clock of {{ $labels.node }} differs from the meta leader's by {{ $value | humanize }} ms"
          description: "Synchronize it with NTP; if all replica servers differ, the leader's clock is wrong. A wrong clock can hide rows and set wrong expiry times."

      - alert: SluiceAgeDeletionPaused
        expr: age_deletion_paused == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has deleted no expired data for 30 minutes"
          description: "No other server confirms its clock. Run 'sluice doctor' and correct the clocks, or finish the rolling upgrade."

      - alert: SluiceLoadFailed
        expr: increase(failed_loads_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A load has failed"
          description: "'query_bulk_load_status -a APP' or the web page says why; the rows of the app are as before."

      - alert: SluiceLoadTakesLong
        expr: bulk_load_max_duration_ms > 3 * 3600 * 1000
        labels: {severity: warning}
        annotations:
          summary: "A load on {{ $labels.instance }} has been under way for {{ $value | humanize }} ms"
          description: "The web page says what each replica waits for; docs/bulk-load.md what to do about it."

      - alert: SluiceCheckpointOld
        expr: checkpoint_age_seconds > 26 * 3600 and on(instance) meta_is_leader == 1
        labels: {severity: warning}
        annotations:
          summary: "The newest checkpoint of {{ $labels.app_name }} is {{ $value | humanizeDuration }} old"
          description: "'query_checkpoint {{ $labels.app_name }}' and 'query_checkpoint_schedule' say why. With one every hour alert from 2 hours on."

      - alert: SluiceCorruptionFound
        expr: time() - replica_corruption_last_timestamp_seconds < 3600
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found a corrupt replica"
          description: "The replica is repaired from an intact member. The server's log names the file. Check the disk, and replace it if this recurs."

      - alert: SluiceCorruptionNotRepaired
        expr: corrupt_replicas > 0
        for: 1h
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} corrupt replicas on {{ $labels.instance }} are not repaired"
          description: "'ls -d' shows the partitions. Start the servers of their other replicas, or restore the app from a checkpoint."

      - alert: SluiceScrubOverdue
        expr: scrub_age_seconds > 2 * scrub_interval_seconds and scrub_interval_seconds > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "A replica on {{ $labels.instance }} has not been scrubbed for {{ $value | humanizeDuration }}"
          description: "Raise scrub_bytes_per_second_max or scrub_interval_seconds, and look for 'the scrub failed' in the server's log."

      - alert: SluiceMetaImagesFail
        expr: meta_checkpoint_failed_members > 0 and meta_is_leader == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} meta servers fail to write images of their state"
          description: "'meta_checkpoint_status' in the shell has the reason, mostly a full disk. Restarts take longer and longer meanwhile."

      - alert: SluiceMetaRestartSlow
        expr: meta_restart_ms > 60 * 1000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A restart of {{ $labels.instance }} would take {{ $value | humanize }} ms"
          description: "'meta_checkpoint' in the shell has an image written now; 'meta_checkpoint_status' says why there was none."

      - alert: SluiceReadsSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(rpc_server_latency_seconds_bucket{code="RPC_RRDB_RRDB_GET"}[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "1 % of the reads on {{ $labels.instance }} take {{ $value | humanizeDuration }} or more"
          description: "If a load is under way, lower bulk_load_bytes_per_second_max; else look at the disks, and for 'slow query' in the log."
