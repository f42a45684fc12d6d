using System.Collections.Concurrent;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Upstreams;

namespace K8sConsul.Proxy.Gateways.Api;

internal sealed partial class ApiHandler
{
    /// <summary>By the name of the route.</summary>
    private readonly ConcurrentDictionary<string, CallCounter> _refusals = new(StringComparer.Ordinal);

    private readonly RewriteGuards? _rewriteGuards = RewriteGuards.Of(config);

    /// <summary>The steps of a request before those of <see cref="Router.ForwardAsync"/>, in their order.</summary>
    public override ValueTask<LocalReply?> HandleAsync(Exchange exchange)
    {
        IdentifyClient(exchange);

        // 1. Normalize, before any rule reads the request, so that /a/../admin is judged as /admin.
        LocalReply? refusal = exchange.Normalize(Service.Config.Normalization);
        MessageHead request = exchange.Request;
        string? authority = request.Headers.Text("host");
        if ((refusal ?? RefuseAmbiguous(exchange, authority)) is { } invalid)
        {
            return Reply(exchange, invalid);
        }

        // 2. Choose the listener. The rules of the others do not count, even if its own have no match.
        ReadOnlySpan<char> host = HostNames.Of(authority);
        if (config.Listeners.Find(host) is not { } listener)
        {
            return Reply(exchange, LocalReply.NoRoute.Because($"no listener has the host {Excerpt(host)}"));
        }

        exchange.ListenerName = listener.Name;

        // 3. Clients reuse a connection for other names, and must not reach a listener with the handshake of another one.
        if (exchange.DryRun is null ? !IsHandshakeFor(listener, exchange.Connection) : listener.Protocol != GatewayListener.Http)
        {
            return Reply(exchange, LocalReply.Misdirected.Because($"the connection was not made for the listener {listener.Name}"));
        }

        // 4. Say who has called, before a rule or a filter reads or changes these headers.
        ForwardedOrigin origin = AnnounceClient(exchange, listener);
        exchange.DropPayloadHeaders(Service.Jwt);

        // 5. Refuse the clients that no rule of the listener admits, before they can learn which rules it has.
        if (listener.Override is { } always && CheckAddress(exchange, always) is { } stranger)
        {
            exchange.DryRun?.Add(GuardKinds.Addresses, always.Name, stranger);
            return RefuseAddress(exchange, always, stranger);
        }

        // 6. Choose the rule. Its backend must not take the request for one that another rule protects.
        RequestView view = exchange.View;
        if (listener.Match(host, view) is not { } rule)
        {
            return Reply(exchange, LocalReply.NoRoute.Because($"no rule of the listener {listener.Name} matches"));
        }

        exchange.RouteName = rule.Route;
        exchange.RuleIndex = rule.Index;
        string[] readings = listener.ReadingsOf(view.Path);
        if (listener.FindEvaded(host, view, readings, rule) is { } evaded)
        {
            return Reply(exchange, LocalReply.BadTarget.Because($"a backend may read the path as one that {evaded.Name} restricts"));
        }

        // 7. Find the other guards that cover the request as a backend will read it, before and after its rewrites.
        if (FindCovering(exchange, listener, host, readings, rule) is not { } guards)
        {
            return Reply(exchange, LocalReply.BadRequest.Because("the request leaves open which path or method a backend reads"));
        }

        // 8. Drop the headers that the rule's backends take for the word of an authorization service, also if the rule asks none.
        if (rule.IdentityHeaders.Length > 0)
        {
            exchange.DropIdentityHeaders(rule.IdentityHeaders);
        }

        // 9. Enforce the policies, before a filter changes the request, and before a redirect tells a client anything.
        guards = listener.Override is null ? guards : [.. guards, listener.Override];
        guards = rule.Policy is null ? guards : [.. guards, rule];
        ApiRule tokenOwner = rule.Policy?.Jwt is null ? listener.Override ?? rule : rule;
        return guards.Length > 0 ? EnforceAsync(exchange, rule, guards, tokenOwner, origin) : Dispatch(exchange, rule, origin);
    }

    /// <returns>Null if the readings of the request cannot be listed.</returns>
    private ApiRule[]? FindCovering(Exchange exchange, VirtualListener listener, ReadOnlySpan<char> host, string[] readings, ApiRule rule)
    {
        if (_rewriteGuards is null || rule.HasExactGuards)
        {
            return [];
        }

        var found = new CoveringGuards(listener, host, rule);
        bool isListed = found.TryAddSent(exchange.View, readings, rule.Targets);

        // All targets count, so that the result does not depend on which one is drawn.
        for (int i = 0; isListed && i < rule.Targets.Length; i++)
        {
            isListed = _rewriteGuards.TryAdd(ref found, exchange, rule.Targets[i]);
        }

        return isListed ? found.Rules : null;
    }

    /// <summary>The last step: one of the rule's targets responds or gets the request.</summary>
    private ValueTask<LocalReply?> Dispatch(Exchange exchange, ApiRule rule, ForwardedOrigin origin)
    {
        if (exchange.DryRun is { } run && Array.Exists(rule.Targets, static it => it is { Error: null, Redirect: null }))
        {
            run.Destinations.AddRange(DestinationPreview.Of(exchange, rule));
            return default;
        }

        ApiTarget target = rule.Choose(Service.Runtime.Random);
        if (target.Error is { } error)
        {
            return Refuse(exchange, rule, LocalReply.InvalidRoute.Because($"{rule.Name}: {error}"));
        }

        exchange.ResponseHeaders = target.ResponseHeaders;
        if (target.Redirect is not { } redirect)
        {
            return Forward(exchange, rule, target);
        }

        ReadOnlySpan<char> host = HostNames.Of(exchange.Request.Headers.Text("host"));
        string location = Redirects.Origin(redirect, origin.IsHttps, host, origin.Port) + rule.TargetOf(exchange.Request, target);
        return Reply(exchange, LocalReply.Moved with { Status = redirect.Status, Location = location });
    }

    /// <summary>The filters apply before the discovery chain of a mesh service routes the changed request.</summary>
    private ValueTask<LocalReply?> Forward(Exchange exchange, ApiRule rule, ApiTarget target)
    {
        MessageHead request = exchange.Request;
        request.Target = rule.TargetOf(request, target);
        exchange.ModifyRequest(request, target.RequestHeaders);
        if (target.Hostname.Length > 0)
        {
            RequestRules.SetHost(request.Headers, target.Hostname);
        }

        return Router.ForwardAsync(exchange, UpstreamOf(target), target.Overrides);
    }

    /// <summary>A backend must not read another host or path from a request than the rules do.</summary>
    private LocalReply? RefuseAmbiguous(Exchange exchange, ReadOnlySpan<char> authority)
    {
        if (!HostNames.IsValid(authority))
        {
            return LocalReply.BadRequest.Because("the host is not a name or an address with an optional port");
        }

        return Service.Config.Normalization?.InsecureDisablePathNormalization != true && HiddenSegments.HasParent(exchange.View.Path)
            ? LocalReply.BadTarget.Because("the path has a .. segment next to an escaped slash or a semicolon")
            : null;
    }

    private RouteTable UpstreamOf(ApiTarget target) => target.Upstreams is [var only] ? only : Router.Choose(target.Upstreams, key: null);

    private ValueTask<LocalReply?> Refuse(Exchange exchange, ApiRule rule, LocalReply reply)
    {
        if (exchange.DryRun is null)
        {
            exchange.Calls = _refusals.GetOrAdd(rule.Route, static (route, calls) => calls.WithoutBackend(route), Service.Calls);
        }

        return Reply(exchange, reply);
    }

    private ValueTask<LocalReply?> Reply(Exchange exchange, LocalReply reply)
    {
        if (exchange.DryRun is null)
        {
            exchange.Observe(Service, TrafficOf(exchange.Connection));
        }

        return new(reply);
    }
}
