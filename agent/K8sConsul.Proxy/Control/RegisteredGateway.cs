using System.Text.Json;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Control;

/// <summary>A gateway of one kind that is registered with the agent: the one with a given ID or name, or else the only one.</summary>
/// <param name="kind">One of <see cref="ServiceKinds"/>.</param>
/// <param name="id">Empty for any.</param>
/// <param name="name">Empty for any.</param>
public sealed class RegisteredGateway(string kind, string id, string name) : ProxySource
{
    private string _id = id;

    internal override async Task<ProxyFeed> ReadAsync(ConsulClient client, string? hash, TimeSpan wait, CancellationToken cancellationToken)
    {
        if (_id.Length == 0)
        {
            _id = await FindIdAsync(client, cancellationToken);
        }

        ProxyFeed feed = await ReadRegisteredAsync(client, _id, hash, wait, cancellationToken);
        return Matches(feed.Service.Kind, feed.Service.Service)
            ? feed
            : throw new FormatException($"\"{_id}\" is the {feed.Service.Kind} {feed.Service.Service}, which the flags do not ask for");
    }

    private bool Matches(string? registeredKind, string? registeredName) =>
        registeredKind == kind && (name.Length == 0 || registeredName == name);

    private async Task<string> FindIdAsync(ConsulClient client, CancellationToken cancellationToken)
    {
        using var services = JsonDocument.Parse((await client.SendAsync(AgentApi.Raw("services"), cancellationToken)).Value);
        string[] ids =
        [
            .. from service in services.RootElement.EnumerateObject()
               where Matches(service.Value.Text("Kind"), service.Value.Text("Service"))
               select service.Name,
        ];
        string wanted = name.Length == 0 ? kind : $"{kind} named {name}";
        return ids switch
        {
            [string only] => only,
            [] => throw new ConsulException(
                $"No {wanted} is registered with this agent{await ExplainAbsenceAsync(client, cancellationToken)}. "
                + "Add -register to register one"),
            _ => throw new ConsulException(
                $"More than one {wanted} is registered with this agent. Choose one with -proxy-id: {string.Join(", ", ids)}"),
        };
    }
}
