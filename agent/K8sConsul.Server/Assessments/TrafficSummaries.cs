using K8sConsul.Acl;
using K8sConsul.Outcomes;

namespace K8sConsul.Server.Assessments;

/// <summary>
/// Sums up traffic for the web UI. A service's own figures come only from its own proxies, so no caller can spoil them. What its callers
/// see is kept beside them, and gives no finding about the service. Edges and routes are as the callers see them.
/// </summary>
internal static class TrafficSummaries
{
    private const int ServicesMax = 65_536;

    /// <summary>The edges, routes and gateway instances of one service.</summary>
    private const int DetailsMax = 4096;

    public static ServiceTraffic[] Services(IEnumerable<(bool IsOfGateway, TrafficRow Row)> rows)
    {
        var received = new TrafficTable<string>(ServicesMax);
        var forwarded = new TrafficTable<string>(ServicesMax);
        var called = new TrafficTable<string>(ServicesMax);
        foreach ((bool isOfGateway, TrafficRow row) in rows)
        {
            if (row.Key.Inbound)
            {
                received.Add(row.Key.Destination, row);
                continue;
            }

            if (isOfGateway)
            {
                forwarded.Add(row.Key.Source, row);
            }

            AddToCallees(called, row);
        }

        var services = received.Sums(fallback: forwarded).ToDictionary(
            static sum => sum.Key, static sum => new ServiceTraffic(sum.Key, sum.Stats, SeenByCallers: null), StringComparer.Ordinal);
        foreach ((string name, TrafficStats seen) in called.Sums())
        {
            TrafficStats? own = services.GetValueOrDefault(name)?.Stats;
            if (own is null || seen.ApplicationErrors + seen.Failed > 0)
            {
                services[name] = new ServiceTraffic(name, own, seen);
            }
        }

        return [.. services.Values.OrderBy(static service => service.Name, StringComparer.Ordinal)];
    }

    /// <param name="reader">It must be allowed to read the service.</param>
    public static TrafficSummary Of(string service, IEnumerable<PackedTraffic> traffic, Evidence evidence, Authorizer reader)
    {
        var filter = new NameFilter(reader);
        (bool IsOfGateway, TrafficRow Row)[] rows =
        [
            .. traffic.Where(node => node.MayMention(service))
                .SelectMany(static node => node.Rows())
                .Where(found => found.Row.Key is var key && (IsAtEitherEnd(key) || key.Target == service)),
        ];
        (bool IsOfGateway, TrafficRow Row)[] visible =
        [
            .. rows.Where(found => found.Row.Key is var key
                && IsAtEitherEnd(key)
                && filter.ShowsService(key.Source)
                && filter.ShowsService(key.Destination)),
        ];
        return new TrafficSummary(
            evidence.IsSettling,
            [.. Services(rows).Where(found => found.Name == service)],
            Edges(visible.Select(static found => found.Row)),
            Routes(service, visible.Where(found => !found.Row.Key.Inbound && filter.ShowsService(found.Row.Key.Target)), filter),
            [.. Instances(service, evidence, filter).Take(DetailsMax)],
            FindingRules.OfService(evidence, service, reader));

        bool IsAtEitherEnd(TrafficKey key) => key.Source == service || key.Destination == service;
    }

    /// <summary>A call counts once for the service that was called, and once for another one that its routing chose.</summary>
    private static void AddToCallees(TrafficTable<string> called, TrafficRow row)
    {
        TrafficKey key = row.Key;
        if (IsLocalService(key.Destination))
        {
            called.Add(key.Destination, row);
        }

        if (key.Target != key.Destination && IsLocalService(key.Target))
        {
            called.Add(key.Target, row);
        }
    }

    private static bool IsLocalService(string name) => name is not ("" or ReportLimits.Other) && ReportRules.ServiceOf(name) == name;

    private static EdgeTraffic[] Edges(IEnumerable<TrafficRow> rows)
    {
        var sent = new TrafficTable<(string Source, string Destination)>(DetailsMax);
        var received = new TrafficTable<(string Source, string Destination)>(DetailsMax);
        foreach (TrafficRow row in rows)
        {
            (row.Key.Inbound ? received : sent).Add((row.Key.Source, row.Key.Destination), row);
        }

        return
        [
            .. sent.Sums(fallback: received)
                .Select(static sum => new EdgeTraffic(sum.Key.Source, sum.Key.Destination, sum.Stats))
                .OrderBy(static edge => edge.Source, StringComparer.Ordinal)
                .ThenBy(static edge => edge.Destination, StringComparer.Ordinal),
        ];
    }

    private static RouteTraffic[] Routes(string service, IEnumerable<(bool IsOfGateway, TrafficRow Row)> rows, NameFilter filter)
    {
        var routes = new TrafficTable<TrafficKey>(DetailsMax);
        foreach ((bool isOfGateway, TrafficRow row) in rows)
        {
            TrafficKey key = row.Key with
            {
                Route = filter.RouteOf(row.Key),
                Target = row.Key.Target.Length > 0 ? row.Key.Target : row.Key.Destination,
            };
            if (isOfGateway && key.Source == service)
            {
                routes.Add(key, row);
            }
            else if (key.Destination == service)
            {
                routes.Add(key with { Source = string.Empty }, row);
            }
        }

        return
        [
            .. from sum in routes.Sums()
               let key = sum.Key
               select new RouteTraffic(key.Source, key.Destination, key.Route, key.Target, key.Subset, sum.Stats),
        ];
    }

    private static IEnumerable<GatewayInstance> Instances(string gateway, Evidence evidence, NameFilter filter) =>
        from node in evidence.Nodes
        from part in node.Parts
        where part.Facts.Count > 0 && part.Service == gateway && filter.ShowsNode(node.Node)
        select new GatewayInstance(node.Node, part.ProxyId, [.. part.Facts.Where(filter.Shows).Select(filter.Apply)]);
}
