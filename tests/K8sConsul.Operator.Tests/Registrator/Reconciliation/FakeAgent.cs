using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Registrator.Reconciliation;

namespace K8sConsul.Registrator.Tests.Reconciliation;

/// <summary>An agent's services and checks, by the rules of Consul 1.8.</summary>
internal sealed class FakeAgent : IAgent
{
    private readonly SortedDictionary<string, AgentService> _services = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, HealthCheck> _checks = new(StringComparer.Ordinal);

    private readonly SemaphoreSlim _written = new(0);

    /// <summary>Every write that was carried out. Tests read it while the reconciler writes.</summary>
    public ImmutableList<AgentWrite> Written { get; private set; } = [];

    /// <summary>Says of a write why it fails; null: it does not.</summary>
    public Func<AgentWrite, string?> Fails { get; set; } = _ => null;

    public AgentState State => new(
        _services.ToDictionary(StringComparer.Ordinal),
        _checks.ToDictionary(StringComparer.Ordinal));

    public Task<AgentState> ReadAsync(CancellationToken stop) => Task.FromResult(State);

    public Task WriteAsync(AgentWrite write, CancellationToken stop)
    {
        Apply(write);
        _written.Release();
        return Task.CompletedTask;
    }

    /// <summary>Looks after each write whether something is so.</summary>
    public async Task UntilAsync(Func<bool> isSo, TimeSpan timeout)
    {
        while (!isSo())
        {
            Assert.True(await _written.WaitAsync(timeout), $"no write for {timeout}; until then: {string.Join(", ", Written)}");
        }
    }

    /// <summary>A restart without the data folder.</summary>
    public void Forget()
    {
        _services.Clear();
        _checks.Clear();
    }

    public void Apply(AgentWrite write)
    {
        if (Fails(write) is { } reason)
        {
            throw new ConsulException(reason);
        }

        Written = Written.Add(write);
        switch (write)
        {
            case Register register:
                Register(register.Registration);
                break;
            case Deregister:
                Assert.True(_services.Remove(write.ServiceId), $"{write.ServiceId} was not there");
                foreach (string check in _checks.Values.Where(check => check.ServiceID == write.ServiceId).Select(check => check.CheckID).ToList())
                {
                    _checks.Remove(check);
                }

                break;
            case DropCheck drop:
                Assert.True(_checks.Remove(drop.CheckId), $"{drop.CheckId} was not there");
                break;
            case Report report:
                _checks[report.Check.CheckId].Status = report.Check.Status;
                _checks[report.Check.CheckId].Output = report.Check.Output;
                break;
        }
    }

    public void Register(ServiceRegistration registration)
    {
        string id = registration.ID ?? registration.Name!;
        _services[id] = new AgentService
        {
            ID = id,
            Service = registration.Name!,
            Address = registration.Address ?? string.Empty,
            Port = registration.Port,
            Tags = [.. registration.Tags ?? []],
            Meta = new Dictionary<string, string>(registration.Meta ?? [], StringComparer.Ordinal),
            Weights = registration.Weights ?? new ServiceWeights(),
            EnableTagOverride = registration.EnableTagOverride,
            TaggedAddresses = registration.TaggedAddresses,
        };
        List<CheckRegistration> checks = [.. registration.Check is { } single ? [single] : Array.Empty<CheckRegistration>(), .. registration.Checks ?? []];
        for (int index = 0; index < checks.Count; index++)
        {
            string checkId = checks[index].CheckID ?? (checks.Count == 1 ? "service:" + id : string.Create(CultureInfo.InvariantCulture, $"service:{id}:{index + 1}"));
            _checks.TryGetValue(checkId, out HealthCheck? before);
            _checks[checkId] = new HealthCheck
            {
                CheckID = checkId,
                Name = checks[index].Name ?? string.Empty,
                ServiceID = id,
                Status = before?.Status ?? checks[index].Status ?? HealthCheck.Critical,
                Output = before?.Output ?? string.Empty,
            };
        }
    }

    public void AddCheck(string checkId, string serviceId) =>
        _checks[checkId] = new HealthCheck { CheckID = checkId, ServiceID = serviceId, Status = HealthCheck.Passing };

    /// <summary>All that others see, for comparisons.</summary>
    public override string ToString() =>
        string.Join('\n', _services.Values.Select(service => JsonSerializer.Serialize(service)).Concat(_checks.Values.Select(check => $"{check.CheckID} {check.Status} {check.Output}")));
}
