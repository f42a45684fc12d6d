using System.Net;
using System.Runtime.CompilerServices;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Identity;
using K8sConsul.Proxy.Listeners;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Transport;
using K8sConsul.Proxy.Upstreams;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Gateways.Terminating;

/// <summary>The instances behind one server name of a terminating gateway.</summary>
/// <remarks>
/// Only what no instance has received goes to the next one. Retries are the caller's business. If no instance is reached, the caller is
/// told so, and can use another gateway or fail over.
/// </remarks>
internal sealed class LinkedTarget(LinkRoute route, ClusterLookup clusters, ServiceContext gateway) : IInboundTarget
{
    private readonly Cluster[] _clusters = [.. route.Split.Clusters.Select(config => clusters[config])];

    public string Name => route.Link.Service;

    public Credentials Credentials =>
        gateway.Links.Leaves.GetValueOrDefault(Name)?.Value ?? throw new ConnectException($"{Name} is no longer linked");

    public async Task ConnectAsync(Connection connection, Func<Link, Task> use)
    {
        if (FindObstacle(connection) is { } obstacle)
        {
            throw new ConnectException(obstacle);
        }

        using InstancePicker picker = Picker(connection, request: null);
        ConnectException? failure = null;
        while (await picker.NextAsync(startOver: false, connection.Aborted) is var (cluster, instance))
        {
            if (IsOwnPort(instance))
            {
                failure = new ConnectException(OwnPortText(instance));
                continue;
            }

            Link link;
            try
            {
                (link, _) = await InstanceDialer.ConnectAsync(instance.Address, cluster.Config, Offer.Opaque, gateway, connection.Aborted);
            }
            catch (ConnectException refused)
            {
                failure = refused;
                cluster.NoteFailure(instance, refused);
                continue;
            }

            using (link)
            {
                cluster.NoteConnected(instance);
                await use(link);
                return;
            }
        }

        throw failure ?? new ConnectException(WhyNoInstance());
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<Outcome> SendAsync(Exchange exchange, Protocol protocol)
    {
        if (FindObstacle(exchange.Connection) is { } obstacle)
        {
            return Unprocessed(LocalReply.Unreachable.Because(obstacle));
        }

        using InstancePicker picker = Picker(exchange.Connection, exchange);
        VersionChoice version = protocol == Protocol.Http2 ? VersionChoice.Http2 : VersionChoice.Http1;
        Outcome? last = null;
        try
        {
            while (await NextAsync(exchange, picker) is var (_, instance))
            {
                if (IsOwnPort(instance))
                {
                    last = Unprocessed(LocalReply.Unreachable.Because(OwnPortText(instance)));
                    continue;
                }

                RewriteHost(exchange, instance.Address.HostName);
                exchange.StartAttempt(picker);
                Outcome outcome = await Attempt.SendAsync(exchange, instance.Pool, instance.Address.EndPoint, version, RetryPolicy.None);
                picker.Report(exchange, outcome);
                if (outcome.Kind != OutcomeKind.Unprocessed || !exchange.Body.CanReplay)
                {
                    return outcome;
                }

                last = outcome;
            }
        }
        catch (InterruptedException interrupted)
        {
            return new Outcome(OutcomeKind.Abandoned, interrupted.Reply, Result: null);
        }

        return last ?? Unprocessed(LocalReply.NoInstance.Because(WhyNoInstance()));
    }

    private static ValueTask<Pick?> NextAsync(Exchange exchange, InstancePicker picker) => picker.IsLoaded
        ? picker.NextAsync(startOver: false, CancellationToken.None)
        : new(exchange.WaitAsync(cancellationToken => picker.NextAsync(startOver: false, cancellationToken).AsTask()));

    private static Outcome Unprocessed(LocalReply reply) =>
        new(OutcomeKind.Unprocessed, reply with { IsUnprocessed = true }, Result: null);

    private static string OwnPortText(Instance instance) => $"{instance.Address.EndPoint} is a port of the gateway itself";

    private InstancePicker Picker(Connection connection, Exchange? request) =>
        new(_clusters, route.Split.LoadBalancer, RequestHash.Of(route.Split.LoadBalancer, connection.Remote, request));

    private string? FindObstacle(Connection connection)
    {
        if (connection.Caller?.TargetPort is { } port)
        {
            return $"a terminating gateway does not deliver to a port that the caller chooses, such as {port}";
        }

        return route.Link.Files is { } files && gateway.Links.Files.GetValueOrDefault(files) is not { Value: not null } and var loaded
            ? loaded?.Problem ?? "the TLS files have not been read yet"
            : null;
    }

    /// <summary>Whoever registers an instance chooses its address. The admin port trusts all that comes from loopback.</summary>
    private bool IsOwnPort(Instance instance) =>
        instance.Address.EndPoint is IPEndPoint dialed
        && EndPoints.Unmap(dialed).Address is var ip
        && (IPAddress.IsLoopback(ip) || EndPoints.IsUnspecified(ip))
        && gateway.Runtime.OwnPorts.Contains(dialed.Port);

    private string WhyNoInstance() => gateway.WhyNoInstance(route.Split)?.Text ?? LocalReply.NoInstance.Text;

    /// <summary>A <c>Host</c> that names the instance already keeps its spelling and port, which a signature may cover.</summary>
    private void RewriteHost(Exchange exchange, string? hostName)
    {
        MessageHead request = exchange.Request;
        if (!route.Link.RewritesHost || (hostName is null && request.OriginalHost is null))
        {
            return;
        }

        // A review of intentions may read the headers at any time.
        lock (exchange.Connection.ReviewLock)
        {
            string original = request.OriginalHost ??= request.Headers.Text("host") ?? string.Empty;
            bool keeps = hostName is null || new HostString(original).Host.Equals(hostName, StringComparison.OrdinalIgnoreCase);
            RequestRules.SetHost(request.Headers, keeps ? original : hostName!);
        }
    }
}
