using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Clustering.Sync;
using K8sConsul.Go;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Local;

public sealed partial class LocalRegistry
{
    /// <summary>Registers all of the services, or none.</summary>
    private Refusal? RegisterServicesLocked(
        ServiceDefinition[] definitions, RegistrationSource source, bool replaceExistingChecks, bool restored)
    {
        bool isJudged = source == RegistrationSource.Api && !restored;
        List<(LocalService Service, List<LocalCheck> Checks)> registrations = [];
        foreach (ServiceDefinition definition in definitions)
        {
            List<CheckDefinition> checks = ChecksOf(definition);
            foreach (CheckDefinition check in checks)
            {
                if (Refuse(check, source, _options) is { } refusal)
                {
                    return refusal;
                }
            }

            LocalService service = new()
            {
                Record = definition.ToRecord(_state.Options.NodeName),
                Token = definition.Token,
                Source = source,
                IsSidecar = definition.IsSidecar,
                IsJudged = isJudged,
            };
            registrations.Add(
                (service, [.. checks.Select(check => ToCheck(check, service, source, _state.Current) with { IsJudged = isJudged })]));
        }

        if (isJudged)
        {
            foreach ((LocalService service, List<LocalCheck> checks) in registrations)
            {
                if (RefuseUnstorable(service, checks) is { } unstorable)
                {
                    return unstorable;
                }
            }
        }

        if (!restored)
        {
            SaveServices(registrations, source);
        }

        foreach ((LocalService service, List<LocalCheck> checks) in registrations)
        {
            PutService(service, checks, replaceExistingChecks);
        }

        return null;
    }

    private void PutService(LocalService service, List<LocalCheck> checks, bool replaceExistingChecks)
    {
        ForgetLeftOut(service.Id, checks);
        List<LocalCheck> replaced = [];
        if (replaceExistingChecks)
        {
            HashSet<string> kept = [.. checks.Select(static c => c.Id)];
            replaced.AddRange(_state.Current.ChecksOf(service.Id).Where(old => !kept.Contains(old.Id)));
        }

        // The files come first, so that the sync is not paused while the disk is slow.
        replaced.ForEach(old => _store?.CleanUpCheck(old.Id));
        _gate.Pause();
        try
        {
            replaced.ForEach(old => DropCheck(old, service.Token));

            _state.PutService(service, checks);
            foreach (LocalCheck check in checks)
            {
                StartCheck(check);
            }

            ReviewExposedChecks(service.Id);
        }
        finally
        {
            _gate.Resume();
        }

        if (OpaqueProxyConfig.FindInboundOverride(service.Record) is { } key)
        {
            LogProxyDeniesCallers(_logger, service.Id, key);
        }
    }

    private Refusal? RegisterCheckLocked(CheckDefinition definition, RegistrationSource source, bool restored)
    {
        if (Refuse(definition, source, _options) is { } refusal)
        {
            return refusal;
        }

        LocalService? service = null;
        if (definition.Record.ServiceId.Length > 0 && !_state.Current.Services.TryGetValue(definition.Record.ServiceId, out service))
        {
            return NoSuchService(definition.Record.ServiceId);
        }

        LocalCheck check = ToCheck(Effective(definition), service, source, _state.Current);
        if (source == RegistrationSource.Api && !restored)
        {
            if (RefuseUnstorable(check.Record) is { } unstorable)
            {
                return unstorable;
            }

            check = check with { IsJudged = true };
            _store?.SaveCheck(check);
        }

        if (!_state.PutCheck(check))
        {
            return NoSuchService(check.ServiceId);
        }

        StartCheck(check);
        ReviewExposedChecks(check.ServiceId);
        return null;
    }

    private static Refusal NoSuchService(string id) => Refusal.Internal($"ServiceID \"{id}\" does not exist");

    /// <summary>Before anything is changed: what cannot be saved is not registered.</summary>
    private void SaveServices(List<(LocalService Service, List<LocalCheck> Checks)> registrations, RegistrationSource source)
    {
        if (source == RegistrationSource.Api)
        {
            _store?.Save(registrations.Select(static r => r.Service), registrations.SelectMany(static r => r.Checks));
            return;
        }

        // A file has taken the service over: what the API had saved would fight it at the next start.
        foreach ((LocalService service, _) in registrations)
        {
            _store?.RemoveService(service.Id);
        }
    }

    /// <summary>Why a service cannot be registered, whatever else is.</summary>
    private static Refusal? Refuse(ServiceDefinition definition, RegistrationSource source, RegistryOptions options)
    {
        if (definition.Validate(out string? checkError) is { } invalid)
        {
            return Refusal.BadRequest(invalid) with { CheckError = checkError };
        }

        return definition.Checks.Select(check => Refuse(check, source, options)).FirstOrDefault(static refusal => refusal is not null);
    }

    /// <summary>Why a check that is registered by itself cannot be; its service is not looked for.</summary>
    private static Refusal? RefuseOwn(CheckDefinition definition, RegistrationSource source, RegistryOptions options) =>
        ServiceRules.Check(definition.Record) is { } invalid ? Refusal.BadRequest(invalid) : Refuse(definition, source, options);

    /// <summary>What this agent is not allowed to run.</summary>
    private static Refusal? Refuse(CheckDefinition definition, RegistrationSource source, RegistryOptions options)
    {
        return source switch
        {
            RegistrationSource.Config when definition.Run.IsScript && !options.EnableLocalScriptChecks && !options.EnableScriptChecks => Refusal.Internal(
                "Scripts are disabled on this agent; to enable, configure 'enable_script_checks' or 'enable_local_script_checks' to true"),
            RegistrationSource.Api when definition.Run.IsScript && !options.EnableScriptChecks => Refusal.Internal(
                "Scripts are disabled on this agent from remote calls; to enable, configure 'enable_script_checks' to true"),
            _ => null,
        };
    }

    /// <summary>The service's checks with their ids and names.</summary>
    private List<CheckDefinition> ChecksOf(ServiceDefinition service)
    {
        List<CheckDefinition> result = [];
        foreach (CheckDefinition check in service.Checks)
        {
            result.Add(Effective(new CheckDefinition(check.Record with
            {
                CheckId = service.CheckId(result.Count),
                Name = check.Name.Length > 0 ? check.Name : $"Service '{service.Name}' check",
                ServiceId = service.Id,
            })
            {
                Token = check.Token.Length > 0 ? check.Token : service.Token,
            }));
        }

        return result;
    }

    /// <summary>With the floors applied, each with its warning.</summary>
    private CheckDefinition Effective(CheckDefinition check)
    {
        CheckDefinitionRecord run = check.Run;
        if (run.Interval > TimeSpan.Zero && run.Interval < _checkIntervalMin)
        {
            LogIntervalBelowMinimum(_logger, check.Id, GoDuration.Format(_checkIntervalMin));
            run = run with { Interval = _checkIntervalMin };
        }

        TimeSpan min = _options.DeregisterIntervalMin;
        if (run.DeregisterCriticalServiceAfter > TimeSpan.Zero && run.DeregisterCriticalServiceAfter < min)
        {
            LogDeregisterBelowMinimum(_logger, check.Id, GoDuration.Format(min));
            run = run with { DeregisterCriticalServiceAfter = min };
        }

        return check with { Record = check.Record with { Definition = run } };
    }

    private LocalCheck ToCheck(CheckDefinition definition, LocalService? service, RegistrationSource source, LocalSnapshot before)
    {
        string status = definition.Record.Status.Length > 0 ? definition.Record.Status : CheckStatus.Critical;
        string output = "";
        LocalCheck? old = before.Checks.GetValueOrDefault(definition.Id);
        StatusOrigin origin = StatusOrigin.Initial;
        if (old is null && definition.Run.KindToRun() == CheckKind.Ttl && SavedResult(definition.Id) is { } saved)
        {
            status = saved.Status;
            output = saved.Output;
            origin = StatusOrigin.Result;
        }

        return new LocalCheck
        {
            Record = definition.Record with
            {
                Node = _state.Options.NodeName,
                Status = status,
                Output = output,
                ServiceId = service?.Id ?? "",
                ServiceName = service?.Record.Service ?? "",
                ServiceTags = service?.Record.Tags ?? [],
                Type = definition.Run.KindToRun().TypeName(),
                Interval = definition.Run.Interval > TimeSpan.Zero ? GoDuration.Format(definition.Run.Interval) : "",
                Timeout = definition.Run.Timeout > TimeSpan.Zero ? GoDuration.Format(definition.Run.Timeout) : "",
                ExposedPort = old is not null && old.ServiceId == service?.Id ? old.Record.ExposedPort : 0,
                Definition = null,
            },
            Definition = definition.Run,
            Origin = origin,
            Token = definition.Token,
            Source = source,
        };
    }

    /// <summary>What the last report of a TTL check before the restart says about the present, if anything.</summary>
    private (string Status, string Output)? SavedResult(string checkId)
    {
        DateTimeOffset now = _time.GetUtcNow();
        TimeSpan grace = _state.RestartGrace;
        if (_store?.LoadState(checkId, expiredBy: now - grace) is not { } saved)
        {
            return null;
        }

        if (now < saved.Expires)
        {
            return (saved.Status, saved.Output);
        }

        // An application cannot report while its agent restarts. That excuses a missing report only for the grace.
        if (grace > TimeSpan.Zero && now >= saved.Expires + grace)
        {
            return (CheckStatus.Critical, "TTL expired");
        }

        return null;
    }
}
