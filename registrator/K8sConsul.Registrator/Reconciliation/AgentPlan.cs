using System.Globalization;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Registrator.Reconciliation;

/// <summary>Compares what is wanted with what the agent has, and says which writes make them equal.</summary>
internal static partial class AgentPlan
{
    /// <returns>
    /// Deregistrations first: an address that went from one container to another must never belong to both. Nothing for what is already so,
    /// because each write wakes everybody who watches the service.
    /// </returns>
    /// <param name="catalog">Says who had an <see cref="Undecided"/> ID before the agent lost its data. Without it the first wins.</param>
    public static IReadOnlyList<AgentWrite> Make(DesiredState desired, AgentState agent, AgentState? catalog = null)
    {
        IOwnership ownership = desired.Ownership;
        ILookup<string, AgentService> present = ById(agent);
        ILookup<string, AgentService> former = catalog is null ? present : ById(catalog);
        ILookup<string, HealthCheck> foreignChecks = agent.Checks.Values
            .Where(check => present[check.ServiceID].Any(service => ownership.OwnerOf(service) is null))
            .ToLookup(static check => check.CheckID, StringComparer.OrdinalIgnoreCase);
        Dictionary<string, DesiredService> wanted = new(StringComparer.Ordinal);
        List<AgentWrite> refused = [];
        foreach (IGrouping<string, DesiredService> claims in Claims(desired))
        {
            AgentService[] foreign = [.. present[claims.Key].Where(service => ownership.OwnerOf(service) is null)];
            DesiredService[] allowed = [.. claims.Where(claim => foreign.All(service => ownership.MayTakeOver(service, claim)))];
            if (allowed.Length == 0)
            {
                refused.AddRange(claims.Select(claim => Refuse(claim, "somebody else has registered a service with this ID")));
                continue;
            }

            string? holder = present[claims.Key].Concat(former[claims.Key]).Select(ownership.RegistrantOf).FirstOrDefault();
            DesiredService winner = allowed.MaxBy(claim => (claim.HasGeneratedId, claim.Owner == holder))!;
            IEnumerable<HealthCheck> replaced = CheckIds(winner.Registration).SelectMany(id => foreignChecks[id]);
            if (replaced.FirstOrDefault(check => !IsOf(check, winner)) is { } taken)
            {
                refused.AddRange(claims.Select(claim => Refuse(claim, $"somebody else has registered the check {taken.CheckID}")));
                continue;
            }

            wanted.Add(winner.Registration.ID!, winner);
            refused.AddRange(claims
                .Where(claim => !ReferenceEquals(claim, winner))
                .Select(claim => Refuse(claim, $"{winner.OwnerName ?? winner.Owner} has a service with this ID")));
        }

        ILookup<string, HealthCheck> checksByService = agent.Checks.Values.ToLookup(check => check.ServiceID, StringComparer.Ordinal);
        Dictionary<string, string> formerIds = FormerIds(ownership, agent, wanted);
        IEnumerable<AgentWrite> changes = wanted.SelectMany(service => formerIds.TryGetValue(service.Key, out string? formerId)
            ? Rename(service.Value, formerId, agent)
            : Changes(service.Value, agent, checksByService[service.Key]));
        return [.. Unwanted(desired, agent, needed: [.. wanted.Keys, .. formerIds.Values]), .. changes, .. refused];
    }

    /// <summary>The services whose ID several owners want, and that the agent does not have.</summary>
    public static IReadOnlyList<DesiredService> Undecided(DesiredState desired, AgentState agent)
    {
        ILookup<string, AgentService> present = ById(agent);
        return
        [
            .. Claims(desired)
                .Where(claims => !present.Contains(claims.Key) && claims.Any(claim => claim.Owner != claims.First().Owner))
                .SelectMany(claims => claims),
        ];
    }

    /// <summary>The agent tells IDs apart by case, but in the catalog one would replace the other.</summary>
    private static IEnumerable<IGrouping<string, DesiredService>> Claims(DesiredState desired) =>
        desired.Services.GroupBy(service => service.Registration.ID!, StringComparer.OrdinalIgnoreCase);

    private static ILookup<string, AgentService> ById(AgentState agent) =>
        agent.Services.ToLookup(pair => pair.Key, pair => pair.Value, StringComparer.OrdinalIgnoreCase);

    /// <summary>A check's ID does not show its service: <c>service:db:1</c> can belong to <c>db</c> or to <c>db:1</c>.</summary>
    private static bool IsOf(HealthCheck check, DesiredService service) =>
        check.ServiceID.Equals(service.Registration.ID, StringComparison.OrdinalIgnoreCase);

    private static Refused Refuse(DesiredService service, string reason) => new(service.Registration.ID!, reason, service.Owner);

    private static IEnumerable<AgentWrite> Unwanted(DesiredState desired, AgentState agent, HashSet<string> needed)
    {
        foreach ((string id, AgentService service) in agent.Services.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            if (needed.Contains(id) || desired.Ownership.OwnerOf(service) is not { } owner)
            {
                continue;
            }

            ReportedCheck? report = desired.KeptReports.GetValueOrDefault(owner)?.Invoke(id);
            if (!desired.KeptOwners.Contains(owner))
            {
                yield return new Deregister(id, $"{owner} no longer has this service");
            }
            else if (report is { Status: not HealthCheck.Passing } && !agent.Checks.ContainsKey(report.CheckId))
            {
                yield return new Deregister(id, $"it has no check that could become {report.Status}");
            }
            else if (Update(id, report, agent) is { } update)
            {
                yield return update;
            }
        }
    }

    private static IEnumerable<AgentWrite> Changes(DesiredService wanted, AgentState agent, IEnumerable<HealthCheck> presentChecks)
    {
        ServiceRegistration registration = wanted.Registration;
        string id = registration.ID!;
        List<string> checks = [.. CheckIds(registration)];
        AgentService? present = agent.Services.GetValueOrDefault(id);
        if (present is null && wanted is { StartsPassing: true, Reported.Status: not HealthCheck.Passing })
        {
            yield break;
        }

        string? difference = present is null ? "new" : Difference(registration, present) ?? MissingCheck(checks, agent);
        if (difference is not null)
        {
            yield return new Register(id, difference, registration, wanted.Owner);
        }

        string? reportedName = registration.Checks?.Find(check => check.CheckID == wanted.Reported?.CheckId)?.Name;

        // The agent keeps the checks that a new registration does not name.
        foreach (HealthCheck check in presentChecks)
        {
            // The reported check of the ID's former owner has the same name, but may have another ID.
            if ((IsGenerated(check.CheckID, id) || check.Name == reportedName) && !checks.Contains(check.CheckID))
            {
                yield return new DropCheck(id, "no longer wanted", check.CheckID);
            }
        }

        // A registration carries the first status; after that the agent keeps the one it has.
        if (Update(id, wanted.Reported, agent) is { } update && !IsKept(wanted, agent.Checks[update.Check.CheckId]))
        {
            yield return update;
        }
    }

    /// <summary>Null if the agent has that result already, or does not have the check.</summary>
    private static Report? Update(string serviceId, ReportedCheck? report, AgentState agent)
    {
        if (report is null
            || !agent.Checks.TryGetValue(report.CheckId, out HealthCheck? known)
            || (known.Status == report.Status && known.Output == report.Output))
        {
            return null;
        }

        return new Report(serviceId, known.Status == report.Status ? "other output" : $"{known.Status} before", report);
    }

    private static bool IsKept(DesiredService wanted, HealthCheck known) => wanted.KeepsResult?.Invoke(known.Output) == true;

    /// <summary>What of a service differs; null when nothing does.</summary>
    private static string? Difference(ServiceRegistration wanted, AgentService present)
    {
        if (present.Service != wanted.Name)
        {
            return $"name was {present.Service}";
        }

        if (present.Address != (wanted.Address ?? string.Empty) || present.Port != wanted.Port)
        {
            return string.Create(CultureInfo.InvariantCulture, $"address was {present.Address}:{present.Port}");
        }

        // With tag override the catalog's tags are everybody's, and come back to the agent.
        if (present.EnableTagOverride != wanted.EnableTagOverride
            || (!wanted.EnableTagOverride && !(present.Tags ?? []).SequenceEqual(wanted.Tags ?? [], StringComparer.Ordinal)))
        {
            return "other tags";
        }

        if (!IsSame(wanted.Meta ?? [], present.Meta ?? []))
        {
            return "other metadata";
        }

        ServiceWeights weights = wanted.Weights ?? new ServiceWeights();
        if (weights.Passing != present.Weights.Passing || weights.Warning != present.Weights.Warning)
        {
            return "other weights";
        }

        // The agent adds tagged addresses of its own.
        return (wanted.TaggedAddresses ?? []).All(pair =>
            present.TaggedAddresses?.GetValueOrDefault(pair.Key) is { } address && address.Address == pair.Value.Address && address.Port == pair.Value.Port)
            ? null
            : "other tagged addresses";
    }

    private static string? MissingCheck(List<string> wanted, AgentState agent) =>
        wanted.Find(check => !agent.Checks.ContainsKey(check)) is { } missing ? $"no check {missing}" : null;

    private static bool IsSame(Dictionary<string, string> one, Dictionary<string, string> other) =>
        one.Count == other.Count && one.All(pair => other.TryGetValue(pair.Key, out string? value) && value == pair.Value);

    /// <summary>The IDs that the agent gives to checks without one.</summary>
    private static IEnumerable<string> CheckIds(ServiceRegistration registration)
    {
        List<CheckRegistration> checks = ChecksOf(registration);
        for (int index = 0; index < checks.Count; index++)
        {
            string id = "service:" + registration.ID;
            yield return checks[index].CheckID ?? (checks.Count == 1 ? id : string.Create(CultureInfo.InvariantCulture, $"{id}:{index + 1}"));
        }
    }

    private static List<CheckRegistration> ChecksOf(ServiceRegistration registration) =>
        registration.Check is { } single ? [single, .. registration.Checks ?? []] : registration.Checks ?? [];

    /// <summary>Whether a check's ID has the form that registrations of ours give; others, such as maintenance, are left alone.</summary>
    private static bool IsGenerated(string checkId, string serviceId) =>
        checkId == "service:" + serviceId || checkId.StartsWith($"service:{serviceId}:", StringComparison.Ordinal);
}
