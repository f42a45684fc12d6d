using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Serving;

namespace K8sConsul.Proxy.Gateways.Api;

/// <summary>A preview of a request after the filters of its rule, or after those of a service router too.</summary>
/// <param name="Before">The head that it was made from. They share their headers unless a filter changes those.</param>
internal readonly record struct RewrittenRequest(MessageHead Head, MessageHead Before, RewriteScope Scope) : IDisposable
{
    /// <summary>The request as a target of its rule passes it to the backend's discovery chain.</summary>
    public static RewrittenRequest Of(Exchange exchange, ApiRule rule, ApiTarget by)
    {
        MessageHead sent = exchange.Request;
        MessageHead head = Change(exchange, sent, rule.TargetOf(sent, by), by.RequestHeaders, by.Hostname);
        RewriteTarget target = by.Path?.Target ?? new RewriteTarget(rule.Beginning);
        return new RewrittenRequest(head, sent, new RewriteScope(by, by.Chains.Services, target, Mounted(sent, head, target)));
    }

    /// <summary>The request as a split of a route that matches it passes it on.</summary>
    public RewrittenRequest Through(Exchange exchange, Route route, Split split)
    {
        MessageHead head = Change(exchange, Head, route.Rewrite(Head.Target), split.RequestHeaders, hostname: string.Empty);
        RewriteTarget target = route.PrefixRewrite.Length > 0 ? Scope.Target.After(route.PrefixRewrite, route.MatchedLength) : Scope.Target;
        var scope = new RewriteScope(Scope.By, split.Services, target, Mounted(exchange.Request, head, target));
        return new RewrittenRequest(head, Head, scope);
    }

    public void Dispose()
    {
        if (Head.Headers != Before.Headers)
        {
            Head.Headers.Release();
        }
    }

    private static MessageHead Change(Exchange exchange, MessageHead request, string target, HeaderChanges[] changes, string hostname)
    {
        bool keepsHeaders = changes.Length + hostname.Length == 0;
        if (keepsHeaders && target == request.Target)
        {
            return request;
        }

        MessageHead changed = request.Copy(sharesHeaders: keepsHeaders);
        changed.Target = target;
        exchange.ModifyRequest(changed, changes);
        if (hostname.Length > 0)
        {
            RequestRules.SetHost(changed.Headers, hostname);
        }

        return changed;
    }

    /// <summary>A filter that sets the mount strips that prefix, as a rewrite does. A client's own value moves no target.</summary>
    private static RewriteTarget? Mounted(MessageHead sent, MessageHead changed, RewriteTarget target)
    {
        string? mount = changed.Headers == sent.Headers ? null : changed.Headers.Text(RequestReadings.MountHeader);
        if (mount is null || mount == sent.Headers.Text(RequestReadings.MountHeader))
        {
            return null;
        }

        string prefix = mount.TrimEnd('/');
        return target.Path.StartsWith(prefix, StringComparison.Ordinal) ? new RewriteTarget(target.Path[prefix.Length..]) : null;
    }
}
