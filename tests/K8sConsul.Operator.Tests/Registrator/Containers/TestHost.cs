using System.Collections.Immutable;
using K8sConsul.Contracts.Model;
using K8sConsul.Loops;
using K8sConsul.Registrator.Containers;
using K8sConsul.Registrator.Reconciliation;
using K8sConsul.Registrator.Tests.Reconciliation;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Registrator.Tests.Containers;

/// <summary>An agent, and a registrator that remembers nothing.</summary>
internal sealed class TestHost
{
    public static readonly DateTimeOffset Start = new(2026, 11, 20, 8, 0, 0, TimeSpan.Zero);

    public static readonly Container Web = new()
    {
        Id = "c1",
        Name = "web",
        Image = "nginx",
        NetworkMode = "bridge",
        Bindings = new Dictionary<ContainerPort, HostBinding?> { [new(80, "tcp")] = new("0.0.0.0", 8080) },
        StartedAt = Start,
        InspectedAt = Start,
    };

    public static readonly ItemGuard Guard = new(NullLogger.Instance, "container");

    public FakeAgent Agent { get; } = new();

    public string Name { get; set; } = "host1";

    public string Engine { get; set; } = "ENGINE";

    public ContainerOptions Options { get; set; } = new() { Health = true };

    /// <summary>The IDs of the services that DNS returns.</summary>
    public string InDns => string.Join(' ', Agent.State.Services.Keys.Where(IsInDns).Order(StringComparer.Ordinal));

    /// <summary>The container with a signal, and inspected some minutes after it.</summary>
    public static Container Signalled(Container container, int signal, int minutesAgo = 0) => container with
    {
        Signals = container.Signals.SetItem(signal, Start.AddHours(1)),
        InspectedAt = Start.AddHours(1).AddMinutes(minutesAgo),
    };

    public IReadOnlyList<AgentWrite> Plan(params Container[] containers)
    {
        ImmutableSortedDictionary<string, Container?> byId =
            containers.ToImmutableSortedDictionary(container => container.Id, Container? (container) => container, StringComparer.Ordinal);
        return AgentPlan.Make(ContainerSet.Desired(byId, new ContainerHost(Name, "10.0.0.9", Engine), Options, Guard), Agent.State);
    }

    /// <summary>Runs passes until one writes nothing.</summary>
    /// <returns>What DNS returned after each write.</returns>
    public List<string> Settle(params Container[] containers)
    {
        List<string> answers = [];
        for (int pass = 0; Plan(containers) is { Count: > 0 } writes; pass++)
        {
            Assert.InRange(pass, 0, 2);
            foreach (AgentWrite write in writes)
            {
                Agent.Apply(write);
                answers.Add(InDns);
            }
        }

        return answers;
    }

    public void Report(string checkId, string status) =>
        Agent.Apply(new Report(string.Empty, string.Empty, new ReportedCheck(checkId, status, string.Empty)));

    private bool IsInDns(string id) =>
        !Agent.State.Checks.Values.Any(check => check.ServiceID == id && check.Status == HealthCheck.Critical);
}
