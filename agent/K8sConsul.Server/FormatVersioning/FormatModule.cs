using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Modules;
using K8sConsul.State.Commands;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.FormatVersioning;

/// <summary>Raises the format version on request. Otherwise it rises only when a write needs a higher one.</summary>
internal sealed partial class FormatModule(ServerContext server) : IServerModule<FormatModule>
{
    private readonly ILogger<FormatModule> _logger = server.Loggers.CreateLogger<FormatModule>();

    public static IEnumerable<ApiRoute> Routes(RouteBinder<FormatModule> bind)
    {
        Permission write = Permission.To(AclAccess.Write, AclResource.Operator);
        ApiOperation raise = bind.Put(ApiScope.Leader, write, static m => m.RaiseAsync).WithExamples([new()]);
        return [new("/v1/operator/raft/raise-format", raise with { Parameters = [] }) { AddedInRelease = "2.4" }];
    }

    /// <summary>PUT: responds with the format version that is in use afterwards. It is 11 while a server cannot read 12.</summary>
    private async ValueTask<ApiResponse> RaiseAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string? obstacle = await server.Formats.FindObstacleAsync(FormatVersion.Release25, cancellationToken).ConfigureAwait(false);
        var command = new RaiseFormatCommand { IsRelease25 = obstacle is null };
        FormatVersion version = command.RequiredVersion();
        string? warning = null;
        if (!server.Store.Current.Knows(version))
        {
            await server.Log.ApplyAsync(command).ConfigureAwait(false);
            LogRaised((int)version);
            warning = FormatTexts.NoWayBack(version);
        }

        int used = (int)server.Store.Current.UsedVersion;
        string? shortfall = obstacle is null ? null : $"Format version 12 cannot be stored yet: {obstacle}";
        return ApiResponse.Json(request, json => json.Number(used)).WithWarnings(warning, shortfall);
    }

    [LoggerMessage(1472, LogLevel.Warning, "the format version was raised; earlier releases cannot read it: format_version={Version}")]
    private partial void LogRaised(int version);
}
