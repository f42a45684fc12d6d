using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace K8sConsul.EndToEnd.Tests.Telemetry;

/// <summary>When the chart's alerts fire. Prometheus' own tool evaluates them on series of an hour, minute by minute, without waiting.</summary>
public sealed partial class AlertTests
{
    private const string Constant = "x60";
    private const string Rising = "0+1x60";

    /// <summary>What is broken from the first minute on, and the minute in which the alert fires: after the time that its expression looks at, and then its <c>for</c>.</summary>
    private static readonly (string Alert, int Minute, (string Series, string Values)[] Broken)[] _cases =
    [
        ("ConsulWithoutLeader", 1, [("consul_a_raft_last_index", "7" + Constant)]),
        ("ConsulServersAbsent", 4, [("consul_raft_state_follower", "1 1 1 stale"), ("consul_a_raft_last_index", "7 7 7 stale")]),
        ("ConsulStatusDown", 1, [Problem("disk", "disk-full", "down")]),
        ("ConsulStatusDegraded", 2, [Problem("dns", "dns", "degraded"), Problem("services", "service-maintenance", "degraded")]),
        ("ConsulStatusNotice", 30, [Problem("releases", "mixed-releases", "notice")]),
        ("ConsulServerUnhealthy", 5, [("consul_a_autopilot_healthy", "0" + Constant)]),
        ("ConsulMayLoseNoServer", 10, [("consul_a_autopilot_failure_tolerance", "0" + Constant), ("consul_a_raft_last_index", "7" + Constant), ("consul_b_raft_last_index", "7" + Constant)]),
        ("ConsulLeaderChangesOften", 4, [("consul_raft_state_leader", Rising)]),
        ("ConsulServerDataDiffers", 3, [("consul_a_state_replicas_differing", "0 0 0 1" + Constant)]),
        ("ConsulRaftMessagesRejected", 11, [("consul_raft_rpc_rejected", Rising)]),
        ("ConsulDiskSlow", 10, [("consul_raft_leader_dispatchLog{quantile=\"0.9\"}", "1001" + Constant)]),
        ("ConsulAgentCallsFail", 6, [("consul_client_rpc", Rising), ("consul_client_rpc_failed", Rising)]),
        ("ConsulFilesRunOut", 5, [("process_open_fds", "850" + Constant), ("process_max_fds", "1000" + Constant), ("consul_a_runtime_alloc_bytes", "1" + Constant)]),
        ("ConsulOperatorFails", 11, [("k8sconsul_reconcile_total{result=\"failure\"}", Rising)]),
        ("ConsulOperatorBusy", 10, [("k8sconsul_reconcile_queue_depth", "21" + Constant)]),
        ("ConsulKubernetesWatchFails", 1, [("k8sconsul_watches_failing", "1" + Constant)]),
        ("ConsulRegistratorStopped", 5, [("registrator_last_pass_timestamp_seconds", "0" + Constant)]),
        ("ConsulRegistratorFails", 11, [("registrator_failures_total", Rising)]),
        ("ConsulDnsForwardingBroken", 5, [("k8sconsul_dns_forwarding_broken", "1" + Constant)]),
        ("ConsulBackupOverdue", 5, [("k8sconsul_backup_overdue_seconds", "3601" + Constant)]),
        ("ConsulServiceSyncFails", 16, [("service_sync_failures_total", Rising)]),
        ("ConsulMeshCertificateExpires", 57, [("consul_proxy_certificate_expiry_timestamp_seconds", "3600" + Constant)]),
        ("ConsulMeshProxyDisconnected", 10, [("consul_proxy_agent_up", "0" + Constant)]),
        ("ConsulMeshCallsFail", 11, [Requests("200", "0+9x60"), Requests("503", Rising)]),
        ("ConsulMeshCallsDenied", 16, [("consul_proxy_denied_total", Rising)]),
        ("ConsulMeshResourcesUnsynced", 15, [("k8sconsul_mesh_resources_unsynced", "1" + Constant)]),
        ("ConsulMeshRootCaExpires", 15, [("consul_a_mesh_active_root_ca_expiry", "86400" + Constant)]),
    ];

    [Fact]
    public async Task Each_alert_fires_in_its_minute_and_not_before()
    {
        string rules = MonitoringFiles.Alerts;
        Assert.Equal(
            AlertName().Matches(await File.ReadAllTextAsync(rules, TestContext.Current.CancellationToken)).Select(static match => match.Groups["name"].Value),
            _cases.Select(static found => found.Alert));

        await RunAsync(_cases.Select(static found =>
            Case(found.Broken, IsFiring(found.Alert, found.Minute - 1, expected: 0), IsFiring(found.Alert, found.Minute, expected: 1))));
    }

    [Fact]
    public Task A_datacenter_that_is_well_raises_no_alert() => RunAsync(
    [
        Case(
            [
                ("consul_raft_state_follower", "1" + Constant),
                ("consul_a_raft_last_index", Rising),
                ("consul_a_autopilot_healthy", "1" + Constant),
                (Problem("dns", "dns", "degraded").Series, "1 0" + Constant),
                ("consul_raft_rpc_rejected", "0" + Constant),
                Requests("200", "0+99x60"),
                Requests("404", "0+50x60"),
                Requests("500", Rising),
            ],
            IsFiring(".+", minute: 45, expected: 0)),
    ]);

    [Fact]
    public Task The_gauges_of_a_former_leader_do_not_count()
    {
        (string, string)[] former = [.. Server("a", isLeader: 0, healthy: 0)];
        return RunAsync(
        [
            Case(former, IsFiring("ConsulWithoutLeader", minute: 1, expected: 1)),
            Case([.. former, .. Server("b", isLeader: 1, healthy: 1)], IsFiring(".+", minute: 45, expected: 0)),
            Case([.. former, .. Server("b", isLeader: 1, healthy: 0)], IsFiring(".+", minute: 45, expected: 2)),
        ]);

        static IEnumerable<(string, string)> Server(string name, int isLeader, int healthy) =>
            from gauge in new (string Name, int Value)[]
            {
                ("raft_last_index", 7),
                ("server_isLeader", isLeader),
                ("autopilot_healthy", healthy),
                ("autopilot_failure_tolerance", healthy),
            }
            select ($$"""consul_{{name}}_{{gauge.Name}}{instance="{{name}}"}""", $"{gauge.Value}{Constant}");
    }

    [Fact]
    public Task Calls_that_their_callers_give_up_raise_the_alert_for_failing_calls() =>
        RunAsync([Case([Requests("499", Rising)], IsFiring("ConsulMeshCallsFail", minute: 11, expected: 1))]);

    [Fact]
    public Task Hedged_requests_raise_no_alert() =>
        RunAsync([Case([Requests("200", "0+4x60"), Requests("499", Rising)], IsFiring("ConsulMeshCallsFail", minute: 11, expected: 0))]);

    [Fact]
    [FullTier(Part.Integrations)]
    public Task The_absence_of_servers_alerts_until_one_returns_or_the_datacenter_is_removed()
    {
        const string Alert = "ConsulServersAbsent";
        const int Later = 26 * 60;
        (string, string) seen = ("consul_raft_state_follower", "1 1 1 stale");
        (string, string) target = ("up", $"0x{Later}");
        return RunAsync(
        [
            Case([seen, target], IsFiring(Alert, Later, expected: 1)),
            Case([seen, target, ("consul_a_raft_last_index", $"_x{Later - 2} 7 7 7")], IsFiring(Alert, Later, expected: 0)),
            Case([seen], IsFiring(Alert, 23 * 60, expected: 1), IsFiring(Alert, Later, expected: 0)),
        ]);
    }

    /// <summary>The rules treat only the part quorum and the kind service-maintenance differently from all others.</summary>
    [Fact]
    public Task Every_problem_of_the_status_has_an_alert() => RunAsync(
        from part in (string[])["quorum", "other"]
        from kind in (string[])["service-maintenance", "other"]
        from severity in (string[])["notice", "unknown", "degraded", "down"]
        where kind == "other" || severity == "degraded"
        select Case([Problem(part, kind, severity)], IsFiring("ConsulStatus.+", minute: 30, expected: 1)));

    private static (string Series, string Values) Problem(string part, string kind, string severity) =>
        ($$"""consul_a_status_problems{part="{{part}}", kind="{{kind}}", severity="{{severity}}"}""", "1" + Constant);

    private static (string Series, string Values) Requests(string code, string values) =>
        ($$"""consul_proxy_requests_total{direction="outbound", source="web", destination="api", code="{{code}}"}""", values);

    private static object Case((string Series, string Values)[] input, params object[] expectations) => new
    {
        interval = "1m",
        input_series = input.Select(static one => new { series = one.Series, values = one.Values }),
        promql_expr_test = expectations,
    };

    private static async Task RunAsync(IEnumerable<object> cases)
    {
        string program = Testbed.Program("promtool");

        // JSON is YAML.
        string file = Path.GetTempFileName();
        await File.WriteAllTextAsync(
            file,
            JsonSerializer.Serialize(new { rule_files = new[] { MonitoringFiles.Alerts }, evaluation_interval = "1m", tests = cases }),
            TestContext.Current.CancellationToken);
        using Process process = Process.Start(new ProcessStartInfo(program, ["test", "rules", file]) { RedirectStandardOutput = true, RedirectStandardError = true, UseShellExecute = false })!;
        Task<string> errors = process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        string output = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        File.Delete(file);
        Assert.True(process.ExitCode == 0, output + await errors);
    }

    private static object IsFiring(string alert, int minute, int expected) => new
    {
        expr = $"count(ALERTS{{alertname=~\"{alert}\", alertstate=\"firing\"}}) or vector(0)",
        eval_time = string.Create(CultureInfo.InvariantCulture, $"{minute}m"),
        exp_samples = new[] { new { labels = "{}", value = expected } },
    };

    [GeneratedRegex("^ *- alert: (?<name>.+)$", RegexOptions.Multiline | RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex AlertName();
}
