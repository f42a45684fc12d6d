using K8sConsul.Api;
using K8sConsul.Server.Leader;
using K8sConsul.Server.Modules;
using K8sConsul.State.Commands;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.ExternalChecks;

/// <summary>The health checks of nodes that have no agent. The leader runs them if <c>external_checks</c> is enabled.</summary>
internal sealed class ExternalCheckModule(ServerContext server) : IServerModule<ExternalCheckModule>
{
    public static IEnumerable<ApiRoute> Routes(RouteBinder<ExternalCheckModule> bind) => [];

    public IEnumerable<LeaderDuty> LeaderDuties()
    {
        if (server.Options.ExternalChecks is { } options)
        {
            ILogger logger = server.Loggers.CreateLogger<ExternalCheckRunner>();
            yield return new("external checks", term => new ExternalCheckRunner(server.Store, server.LeaderLog, options, server.Time, logger)
            {
                Loops = server.Options.Loops,
                Jobs = server.Jobs,
            }.RunAsync(term));
        }
    }

    /// <inheritdoc cref="ExternalCheckRules.KeepResults"/>
    public RegisterCommand KeepResults(RegisterCommand command) =>
        server.Options.ExternalChecks is null ? command : ExternalCheckRules.KeepResults(server.Store.Current, command);
}
