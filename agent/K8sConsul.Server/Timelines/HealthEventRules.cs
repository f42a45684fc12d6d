using System.Globalization;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using K8sConsul.Contracts.Model;
using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Timelines;

/// <summary>Turns the change of an instance into events, which have no time yet. Pure.</summary>
internal static partial class HealthEventRules
{
    /// <summary>The most UTF-8 that is kept of an output, and of each text that a reason quotes.</summary>
    public const int TextBytesMax = 256;

    public const string MaintenanceStatus = "maintenance";

    public static bool IsInDns(string status) => status is CheckStatus.Passing or CheckStatus.Warning;

    public static IEnumerable<HealthEvent> Of(ulong index, InstanceChange change)
    {
        (HealthRecord? before, HealthRecord? after, bool isNodeRemoved) = change;
        if (before is not null && after is not null && IsOfSameService(before, after))
        {
            return ChangesOf(index, before, after);
        }

        // An instance that gets another service name is removed from one service, and new in the other.
        List<HealthEvent> events = [];
        if (before is not null)
        {
            events.Add(RemovalOf(index, before, isNodeRemoved));
        }

        if (after is not null)
        {
            events.Add(RegistrationOf(index, after));
        }

        return events;
    }

    private static bool IsOfSameService(HealthRecord before, HealthRecord after) =>
        string.Equals(before.Service.Service, after.Service.Service, StringComparison.OrdinalIgnoreCase);

    private static HealthEvent RemovalOf(ulong index, HealthRecord instance, bool isNodeRemoved)
    {
        string kind = IsInDns(StatusOf(instance)) ? HealthEventKinds.Left : HealthEventKinds.Removed;
        string reason = isNodeRemoved ? "its node left the cluster or was deregistered" : "it was deregistered";
        return EventOf(index, instance, kind, HealthEventCauses.Deregistration, reason) with { Status = string.Empty };
    }

    private static HealthEvent RegistrationOf(ulong index, HealthRecord instance)
    {
        if (IsInDns(StatusOf(instance)))
        {
            string reason = $"it was registered at {AddressOf(instance)}";
            return EventOf(index, instance, HealthEventKinds.Joined, HealthEventCauses.Registration, reason);
        }

        return EventOf(index, instance, HealthEventKinds.Registered, MainChangeOf([], instance.Checks)!);
    }

    private static IEnumerable<HealthEvent> ChangesOf(ulong index, HealthRecord before, HealthRecord after)
    {
        if (MainChangeOf(before.Checks, after.Checks) is { } check)
        {
            string kind = (IsInDns(StatusOf(before)), IsInDns(StatusOf(after))) switch
            {
                (true, false) => HealthEventKinds.Left,
                (false, true) => HealthEventKinds.Returned,
                _ => HealthEventKinds.Changed,
            };
            yield return EventOf(index, after, kind, check);
        }

        if (HostOf(before) != HostOf(after) || before.Service.Port != after.Service.Port)
        {
            string reason = $"its address changed from {AddressOf(before)} to {AddressOf(after)}";
            yield return EventOf(index, after, HealthEventKinds.Changed, HealthEventCauses.Address, reason);
        }

        if (DescribeTags(before.Service.Tags, after.Service.Tags) is { Length: > 0 } tags)
        {
            yield return EventOf(index, after, HealthEventKinds.Changed, HealthEventCauses.Tags, tags);
        }
    }

    /// <summary>Of the checks whose status has changed, the one that explains most; null if there is none.</summary>
    private static CheckChange? MainChangeOf(IReadOnlyList<CheckRecord> before, IReadOnlyList<CheckRecord> after)
    {
        // Not an OrderedDictionary, whose removals take linear time. A node can have thousands of failing checks.
        Dictionary<string, CheckRecord>? former = null;
        foreach (CheckRecord check in before)
        {
            if (IsFailing(check))
            {
                former ??= new(StringComparer.OrdinalIgnoreCase);
                former[check.CheckId] = check;
            }
        }

        CheckChange? main = null;
        foreach (CheckRecord check in after)
        {
            string from = former is not null && former.Remove(check.CheckId, out CheckRecord? failed) ? failed.Status : CheckStatus.Passing;
            string to = IsFailing(check) ? check.Status : CheckStatus.Passing;
            if (from != to)
            {
                main = MainOf(main, new CheckChange(check, from, to));
            }
        }

        for (int i = 0; i < before.Count && former is { Count: > 0 }; i++)
        {
            if (former.Remove(before[i].CheckId, out CheckRecord? removed))
            {
                main = MainOf(main, new CheckChange(removed, removed.Status, To: null));
            }
        }

        return main;
    }

    private static CheckChange MainOf(CheckChange? earlier, CheckChange later) =>
        earlier is not null && RankOf(earlier) <= RankOf(later) ? earlier : later;

    private static int RankOf(CheckChange change) => change switch
    {
        { To: CheckStatus.Critical, Check.CheckId: CheckRecord.SerfHealthId } => 0,
        { To: CheckStatus.Critical } when IsMaintenance(change.Check) => 1,
        { To: CheckStatus.Critical } => 2,
        { From: CheckStatus.Critical } => 3,
        { To: CheckStatus.Warning } => 4,
        _ => 5,
    };

    private static HealthEvent EventOf(ulong index, HealthRecord instance, string kind, CheckChange change)
    {
        (string cause, string reason, string output) = Describe(change);
        return EventOf(index, instance, kind, cause, reason) with { CheckId = Cut(change.Check.CheckId), Output = Cut(output) };
    }

    private static HealthEvent EventOf(ulong index, HealthRecord instance, string kind, string cause, string reason) =>
        new(index, kind, cause, reason)
        {
            Service = instance.Service.Service,
            ServiceId = instance.Service.Id,
            Node = instance.Node.Node,
            Status = StatusOf(instance),
        };

    private static (string Cause, string Reason, string Output) Describe(CheckChange change)
    {
        CheckRecord check = change.Check;
        bool isOfNode = check.ServiceId.Length == 0;
        bool fails = change.To == CheckStatus.Critical;
        bool recovers = change.From == CheckStatus.Critical;
        if (check.CheckId == CheckRecord.SerfHealthId && change.To is not null && (fails || recovers))
        {
            return (HealthEventCauses.Agent, fails ? "its agent failed" : "its agent is back", string.Empty);
        }

        if (IsMaintenance(check) && (fails || recovers))
        {
            string maintenance = isOfNode ? "maintenance of its node" : "maintenance";
            return fails
                ? (HealthEventCauses.Maintenance, $"{maintenance} began", check.Notes)
                : (HealthEventCauses.Maintenance, $"{maintenance} ended", string.Empty);
        }

        string subject = $"{(isOfNode ? "node check" : "check")} \"{Cut(check.Name.Length > 0 ? check.Name : check.CheckId)}\"";
        if (fails && check is { Output.Length: 0, Type: not ("" or "ttl") })
        {
            return (HealthEventCauses.Check, $"{subject} critical without output, as before its first run", string.Empty);
        }

        string output = change.To is CheckStatus.Critical or CheckStatus.Warning ? check.Output : string.Empty;
        return (HealthEventCauses.Check, $"{subject} {change.To ?? "was removed"}", UrlPassword().Replace(output, "${user}***@"));
    }

    /// <summary>Agents before 2.3 leave it in the output, which the timeline would show after the check is gone.</summary>
    [GeneratedRegex(@"(?<user>://[^\s/:@]*:)[^\s/?#]+@", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: -1)]
    private static partial Regex UrlPassword();

    /// <returns>Empty if only their order has changed.</returns>
    private static string DescribeTags(IReadOnlyList<string> before, IReadOnlyList<string> after)
    {
        if (before.SequenceEqual(after, StringComparer.Ordinal))
        {
            return string.Empty;
        }

        List<string> parts = [];
        if (after.Except(before, StringComparer.Ordinal).ToArray() is { Length: > 0 } added)
        {
            parts.Add($"tags added: {Cut(string.Join(", ", added))}");
        }

        if (before.Except(after, StringComparer.Ordinal).ToArray() is { Length: > 0 } removed)
        {
            parts.Add($"tags removed: {Cut(string.Join(", ", removed))}");
        }

        return string.Join("; ", parts);
    }

    private static string StatusOf(HealthRecord instance)
    {
        string status = CheckStatus.Passing;
        foreach (CheckRecord check in instance.Checks)
        {
            if (check.Status == CheckStatus.Critical && IsMaintenance(check))
            {
                return MaintenanceStatus;
            }

            if (IsFailing(check) && status != CheckStatus.Critical)
            {
                status = check.Status;
            }
        }

        return status;
    }

    /// <summary>The catalog keeps any text as a status, and DNS treats an unknown one as passing.</summary>
    private static bool IsFailing(CheckRecord check) => check.Status is CheckStatus.Critical or CheckStatus.Warning;

    private static bool IsMaintenance(CheckRecord check) => check.CheckId == HealthCheck.NodeMaintenanceId
        || check.CheckId.StartsWith(HealthCheck.ServiceMaintenancePrefix, StringComparison.Ordinal);

    private static string HostOf(HealthRecord instance) =>
        instance.Service.Address.Length > 0 ? instance.Service.Address : instance.Node.Address;

    private static string AddressOf(HealthRecord instance)
    {
        string host = Cut(HostOf(instance));
        if (instance.Service.Port == 0)
        {
            return host;
        }

        string bracketed = host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host;
        return string.Create(CultureInfo.InvariantCulture, $"{bracketed}:{instance.Service.Port}");
    }

    /// <summary>Cuts between two characters.</summary>
    private static string Cut(string text)
    {
        const int BytesPerCharMax = 3;
        if (text.Length <= TextBytesMax / BytesPerCharMax)
        {
            return text;
        }

        Span<byte> bytes = stackalloc byte[TextBytesMax];
        Utf8.FromUtf16(text, bytes, out int length, out _);
        return text[..length];
    }

    /// <param name="To">Null if the instance no longer has the check.</param>
    private sealed record CheckChange(CheckRecord Check, string From, string? To);
}
