using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Clustering.Sync;

namespace K8sConsul.Agent.Local;

public sealed partial class LocalRegistry
{
    /// <summary>
    /// Makes the services and checks from files exactly these: new ones are added, others replaced with their status
    /// kept, and those that are no longer named removed. What the API registered stays, unless a file takes it over.
    /// </summary>
    /// <returns>What was refused, with the text that says which; the rest is in place.</returns>
    public IReadOnlyList<Refusal> ReplaceConfigured(IReadOnlyCollection<ServiceDefinition> services, IReadOnlyCollection<CheckDefinition> checks)
    {
        List<Refusal> refused = [];
        lock (_lock)
        {
            _gate.Pause();
            try
            {
                ServiceDefinition[] wanted = [.. services, .. services.Select(Sidecars.Preview).OfType<ServiceDefinition>()];
                HashSet<string> wantedServices = [.. wanted.Select(static s => s.Id)];
                foreach (LocalService old in _state.Current.Services.Values)
                {
                    if (old.Source == RegistrationSource.Config && !wantedServices.Contains(old.Id)
                        && _state.Current.Services.ContainsKey(old.Id))
                    {
                        DeregisterServiceLocked(old.Id);
                    }
                }

                HashSet<string> wantedChecks = [.. wanted.SelectMany(static s => s.Checks.Select((_, i) => s.CheckId(i)))];
                List<ServiceDefinition> parents = [];
                foreach (ServiceDefinition service in services)
                {
                    if (RegisterService(service with { Sidecar = null }, RegistrationSource.Config) is { } refusal)
                    {
                        refused.Add(InFile(service, refusal));
                    }
                    else if (service.Sidecar is not null)
                    {
                        parents.Add(service);
                    }
                }

                RegisterConfiguredSidecars(parents, services);
                foreach (CheckDefinition check in checks)
                {
                    wantedChecks.Add(WithId(check).Id);
                    if (RegisterCheck(check, RegistrationSource.Config) is { } refusal)
                    {
                        refused.Add(InFile(check, refusal));
                    }
                }

                foreach (LocalCheck old in _state.Current.Checks.Values)
                {
                    if (old.Source == RegistrationSource.Config && !wantedChecks.Contains(old.Id))
                    {
                        DeregisterCheckLocked(old.Id);
                    }
                }
            }
            finally
            {
                _gate.Resume();
            }
        }

        return refused;
    }

    /// <summary>What <see cref="ReplaceConfigured"/> would refuse at the start of an agent, without doing anything.</summary>
    public static IEnumerable<Refusal> JudgeConfigured(
        IReadOnlyCollection<ServiceDefinition> services, IReadOnlyCollection<CheckDefinition> checks, RegistryOptions options)
    {
        foreach (ServiceDefinition service in services)
        {
            if (Refuse(service, RegistrationSource.Config, options) is { } refusal)
            {
                yield return InFile(service, refusal);
            }
        }

        foreach (CheckDefinition check in checks)
        {
            string serviceId = check.Record.ServiceId;
            bool hasService = serviceId.Length == 0 || services.Any(s => s.Id == serviceId || Sidecars.Preview(s)?.Id == serviceId);
            if ((RefuseOwn(check, RegistrationSource.Config, options) ?? (hasService ? null : NoSuchService(serviceId))) is { } refusal)
            {
                yield return InFile(check, refusal);
            }
        }
    }

    private static Refusal InFile(CheckDefinition check, Refusal refusal) => refusal with { Text = $"Failed to register check '{check.Name}': {refusal.Text}" };

    private static Refusal InFile(ServiceDefinition service, Refusal refusal)
    {
        if (service.Name.Length == 0)
        {
            return refusal with { Text = "Failed to register service \"\": Service name missing" };
        }

        if (refusal.CheckError is { } checkError)
        {
            return refusal with { Text = $"Failed to validate checks for service \"{service.Name}\": {checkError}" };
        }

        return refusal with { Text = $"Failed to register service \"{service.Name}\": {refusal.Text}" };
    }
}
