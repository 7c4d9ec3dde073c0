# Prometheus alert rules for coalition nodes. They expect a scrape job named "coalition".
# Each rule evaluates one node by its own view, so none depends on the size of a committee.
groups:
  - name: coalition
    rules:
      - alert: MajorityLost
        expr: coalition_component_members_linked + 1 <= coalition_component_members / 2 and coalition_component_on_roster == 1 unless coalition_component_retired == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: This member reaches no majority. Run `coalition status FILE`, and start or reconnect the others.
      - alert: NoLeader
        expr: coalition_component_has_leader == 0 and coalition_component_on_roster == 1 unless coalition_component_retired == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: This member knows no leader. Its /readyz says what it waits for.
      - alert: WritesBlocked
        expr: coalition_component_writes_blocked == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: Writes are refused, or wait too long for certificates. `coalition status FILE` names the cause.
      - alert: ClockWrong
        expr: abs(coalition_component_clock_seconds - timestamp(coalition_component_clock_seconds)) > 120
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: This member's clock differs from that of Prometheus by over two minutes. Set it before you stop another member.
      - alert: MemberFailed
        expr: coalition_component_failed == 1 or coalition_store_healthy == 0
        labels: {severity: critical}
        annotations:
          summary: This member has stopped, or its disk is full. Its log names the write that failed.
      - alert: MemberShort
        expr: coalition_component_short_of_room == 1
        labels: {severity: warning}
        annotations:
          summary: This member is short of memory or disk space. Give it more, or writes that add data will be refused.
      - alert: MemberAway
        expr: coalition_component_members_linked + 1 < coalition_component_members and coalition_component_on_roster == 1 unless coalition_component_retired == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Another member is not linked. Stop no further member until it is back.
      - alert: MemberRefused
        expr: coalition_component_members_refused > 0 unless coalition_component_retired == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The ACL refuses another member. `coalition status FILE` names the clause.
      - alert: NodeDown
        expr: up{job="coalition"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The node does not answer. Check its process and its `http` address.
      - alert: NodeRestartsOften
        expr: resets(coalition_node_up_seconds[15m]) >= 3
        labels: {severity: warning}
        annotations:
          summary: The node keeps restarting. Read its log, and look for the OOM killer.
      - alert: NotReady
        expr: coalition_node_ready == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The node is not ready. Its /readyz says why.
      - alert: CommitsUncertified
        expr: coalition_surface_uncertified_seconds > 10
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Readers wait for a certificate. Compare the members with `coalition committee --check`.
      - alert: Conflict
        expr: coalition_component_conflicts > 0
        labels: {severity: critical}
        annotations:
          summary: Members signed two histories or conflicting votes. `coalition status` names them, and `coalition conflicts` fetches the evidence.
      - alert: MemberMissesTurns
        expr: coalition_component_member_failing == 1 unless ignoring (member, owner) coalition_component_retired == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: A linked member misses its turns to lead. If `coalition status FILE` confirms it, ask its owner, or replace it with `host join` and `host agree`.
      - alert: MemberDoesNotSign
        expr: coalition_component_member_not_signing == 1 unless ignoring (member, owner) coalition_component_retired == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: A member's signatures are missing or invalid, so no other can be spared. If `coalition doctor NODE` confirms it, ask its owner, or replace it.
      - alert: MemberFloods
        expr: coalition_component_member_floods == 1 unless ignoring (member, owner) coalition_component_retired == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: A member exceeds its share of the log or of a link. If `coalition doctor NODE` confirms it, ask its owner, or replace it.
      - alert: MemberSlow
        expr: coalition_component_member_slow == 1 unless ignoring (member, owner) coalition_component_retired == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: A member's votes or signatures arrive late. Ask its owner to check its disk, load and links.
      - alert: StillOnRaft
        expr: coalition_component_awaits_switch == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: One dishonest leader can stop this committee until it switches to Simplex. Run `coalition doctor`.
      - alert: FilesMissing
        expr: coalition_component_files_missing > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: A member lacks attachments or archived tasks. `coalition doctor` says why.
      - alert: DiskCorrupt
        expr: increase(coalition_component_damages_total[1d]) > 0 or (coalition_component_damages_total > 0 and on (instance) coalition_node_up_seconds < 86400)
        labels: {severity: warning}
        annotations:
          summary: Stored data was damaged. Replace this disk.
      - alert: LogWentBack
        expr: increase(coalition_component_forgot_total[1d]) > 0
        labels: {severity: warning}
        annotations:
          summary: A member lost entries that it had acknowledged. This node's log names it.
      - alert: SlowDisk
        expr: histogram_quantile(0.99, rate(coalition_store_sync_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Syncs take over 100 ms. Move the data directory to a faster disk.
      - alert: MemberBehind
        expr: coalition_component_member_lag > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A member does not keep up. Check its disk and its link.
      - alert: ElectionsOften
        expr: delta(coalition_component_term[15m]) > 5 unless (coalition_component_simplex == 1 and changes(coalition_component_term[15m]) <= 5) # there, one transfer skips terms
        labels: {severity: warning}
        annotations:
          summary: The leader changes often. Check the links and disks of the members.
      - alert: CapNearlyFull
        expr: coalition_cap_used{at_limit="refuses"} / coalition_cap_allowed >= 0.8 < 1 unless ignoring (cap, at_limit) coalition_component_retired == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A cap is 80 % full, and its largest writer may be refused. `coalition status FILE` says what makes room.
      - alert: CapFull
        expr: coalition_cap_used{at_limit="refuses"} / coalition_cap_allowed >= 1 unless ignoring (cap, at_limit) coalition_component_retired == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A cap is full, and writers are refused. `coalition status FILE` says what makes room.
      - alert: SpannedMemberUnreachable
        expr: coalition_bond_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A component that this node reads does not answer. Ask its operator whether it runs.
      - alert: SpannedMemberLate
        expr: coalition_span_lag_seconds > 30
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Commits of a spanned member wait to be observed. Check this committee's majority and load, and whether a participant exceeds its rate.
      - alert: SpannedCommitsLost
        expr: delta(coalition_span_lost_total[1h]) > 0 # replicated: a restart counts it again
        labels: {severity: warning}
        annotations:
          summary: A spanned member dropped commits before they were observed. `coalition doctor` names them. Ask its operator for a longer retention.
      - alert: SpannedCommitsDropped
        expr: delta(coalition_span_data_total{outcome="flood"}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: A spanned member's commits were dropped for lack of room. `coalition status FILE` shows the caps.
      - alert: TicketExpired
        expr: (coalition_ticket_end_seconds > 0) <= time()
        labels: {severity: critical}
        annotations:
          summary: A ticket of this node has expired. Issue another and replace its file.
      - alert: TicketEnds
        expr: (coalition_ticket_end_seconds > 0) - time() > 0 < 21 * 86400
        labels: {severity: warning}
        annotations:
          summary: A ticket of this node expires within three weeks. Issue another and replace its file.
      - alert: RevocationsStale
        expr: coalition_issuer_list_fresh == 0 and coalition_issuer_list_timestamp_seconds > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: The revocation list is over a day old. It stays in force, but a newer one may be missing here.
