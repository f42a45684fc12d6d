using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Lifecycle;
using K8sConsul.Contracts.Model;
using K8sConsul.Server.Joining;

namespace K8sConsul.Cli.Commands.Cluster;

/// <summary>Gives a new cluster its first state: the tokens, and for a rebuild the data of a snapshot.</summary>
/// <param name="server">It has started.</param>
internal sealed class Founding(FoundingServer server, Enrolment founder, CancellationToken cancellationToken)
{
    private static ConsulJsonContext Json => ConsulJsonContext.Default;

    /// <summary>Restores a snapshot, and frees the names of its servers for their successors.</summary>
    /// <param name="setsMinQuorum">Otherwise a <c>min_quorum</c> of the snapshot stays.</param>
    /// <returns>Whether the snapshot had the management token. Otherwise it is added.</returns>
    /// <exception cref="AgentFailedException">The server refuses the snapshot.</exception>
    /// <exception cref="CommandFailedException">The snapshot is of another datacenter.</exception>
    public async Task<bool> RestoreAsync(Stream snapshot, string managementToken, bool setsMinQuorum)
    {
        await server.RestoreAsync(snapshot, cancellationToken);
        List<CatalogService> formerServers = await GetAsync("/v1/catalog/service/consul", Json.ListCatalogService);
        if (formerServers.Find(former => former.Datacenter is { Length: > 0 } name && name != founder.Datacenter) is { } foreign)
        {
            throw new CommandFailedException($"The snapshot is of the datacenter {foreign.Datacenter}, and not of {founder.Datacenter}.");
        }

        bool hadToken = server.HasToken(managementToken);
        if (!hadToken)
        {
            var token = new AclToken
            {
                SecretID = managementToken,
                Description = "Management token of the rebuilt cluster",
                Policies = [new AclLink { ID = State.Acl.PolicyRecord.GlobalManagementId }],
            };
            await PutAsync("/v1/acl/token", token, Json.AclToken);
        }

        await FreeNamesAsync([.. formerServers.Select(static former => former.Node)]);
        AutopilotConfiguration autopilot = await GetAsync("/v1/operator/autopilot/configuration", Json.AutopilotConfiguration);
        if (setsMinQuorum || autopilot.MinQuorum == 0)
        {
            autopilot.MinQuorum = (ulong)founder.MinQuorum;
            await PutAsync("/v1/operator/autopilot/configuration", autopilot, Json.AutopilotConfiguration);
        }

        return hadToken;
    }

    /// <summary>Stores the founder's token, which grants the same as that of a machine that joins.</summary>
    public Task CreateAgentTokenAsync()
    {
        var token = new AclToken
        {
            SecretID = founder.AgentToken,
            Description = NodeTokens.DescriptionOf(founder.Node),
            Local = true,
            NodeIdentities = [new AclNodeIdentity { NodeName = founder.Node, Datacenter = founder.Datacenter }],
            TemplatedPolicies = [new AclTemplatedPolicy { TemplateName = "builtin/dns" }],
        };
        return PutAsync("/v1/acl/token", token, Json.AclToken);
    }

    /// <summary>Other tokens for these nodes stay. A user has made them, and may also use them elsewhere.</summary>
    private async Task FreeNamesAsync(List<string> nodes)
    {
        foreach (AclToken token in await GetAsync("/v1/acl/tokens", Json.ListAclToken))
        {
            if (nodes.Exists(node => token.Description == NodeTokens.DescriptionOf(node)))
            {
                await server.SendAsync("DELETE", $"/v1/acl/token/{token.AccessorID}", body: default, cancellationToken);
            }
        }

        foreach (string node in nodes)
        {
            await PutAsync("/v1/catalog/deregister", new CatalogDeregistration { Node = node }, Json.CatalogDeregistration);
        }
    }

    private async Task<T> GetAsync<T>(string path, JsonTypeInfo<T> type) =>
        JsonSerializer.Deserialize(await server.SendAsync("GET", path, body: default, cancellationToken), type)!;

    private async Task PutAsync<T>(string path, T body, JsonTypeInfo<T> type) =>
        await server.SendAsync("PUT", path, JsonSerializer.SerializeToUtf8Bytes(body, type), cancellationToken);
}
