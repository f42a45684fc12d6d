using K8sConsul.Acl;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;

namespace K8sConsul.Server.Assessments;

/// <summary>Hides what a token may not read in findings and traffic.</summary>
internal sealed class NameFilter(Authorizer reader)
{
    private const string HiddenError = "an error that the token may not read";

    private const string HiddenRoute = "(hidden)";

    /// <summary>The routes and certificates of API gateways are config entries that need this right.</summary>
    private readonly bool _showsGatewayEntries = reader.May(AclAccess.Read, AclResource.Mesh);

    /// <summary>A proxy's error can quote any service or node, also one that is in no catalog. So it needs the right to read all.</summary>
    private readonly bool _showsText =
        reader.MayAll(AclAccess.Read, AclResource.Service) && reader.MayAll(AclAccess.Read, AclResource.Node);

    /// <summary>The clients of a gateway have no name, and neither has the sum of the rows beyond a limit.</summary>
    public bool ShowsService(string name) =>
        name is "" or ReportLimits.Other || reader.May(AclAccess.Read, AclResource.Service, ReportRules.ServiceOf(name));

    public bool ShowsNode(string name) => reader.May(AclAccess.Read, AclResource.Node, name);

    public bool Shows(PartFact fact) => _showsGatewayEntries || fact.Kind != PartFact.Certificate;

    /// <summary>The route of a service router is a number, and needs only the right to read the service.</summary>
    public string RouteOf(TrafficKey key) => _showsGatewayEntries || key.Route.All(char.IsAsciiDigit) ? key.Route : HiddenRoute;

    public PartFact Apply(PartFact fact) => _showsText || fact.Error.Length == 0 ? fact : fact with { Error = HiddenError };

    public FindingCase Apply(Sighting seen)
    {
        FindingCase found = seen.Case;
        bool showsNode = ShowsNode(found.Node);
        bool showsService = ShowsService(found.Service);

        // An agent's errors can also name keys and queries, so they need the right to read its log. The text about a clock has no names.
        bool showsText = seen.Name == FindingNames.Clock || (ReportRules.IsAgent(found.Part) ? ShowsAgentText(seen) : ShowsTextOf(seen));
        bool showsSubject = seen.SubjectService.Length > 0 ? showsService && ShowsService(seen.SubjectService) : showsText;
        FindingCase shown = found with
        {
            Node = showsNode ? found.Node : string.Empty,
            Service = showsService ? found.Service : string.Empty,
            ProxyId = showsNode && showsService ? found.ProxyId : string.Empty,
            Subject = showsSubject ? found.Subject : string.Empty,
            Error = showsText ? found.Error : string.Empty,
        };
        return shown with { Hidden = shown != found };
    }

    /// <summary>The requests of other programs name any service or node, and their denials also any key or token.</summary>
    private bool ShowsAgentText(Sighting seen)
    {
        if (!reader.May(AclAccess.Read, AclResource.Agent, seen.Case.Node))
        {
            return false;
        }

        if (seen.Name == JobKinds.RefusedRequests.Name)
        {
            return _showsText && reader.MayAll(AclAccess.Read, AclResource.Key) && reader.May(AclAccess.Read, AclResource.Acl);
        }

        return _showsText || seen.Name != JobKinds.EmptyLookups.Name;
    }

    /// <summary>The errors of an API gateway also name its routes, and so do the operator's warnings about them.</summary>
    private bool ShowsTextOf(Sighting seen)
    {
        bool namesRoutes = seen.Case.Part == ServiceKinds.ApiGateway || seen.Name == JobKinds.GatewayApiRule.Name;
        return _showsText && (_showsGatewayEntries || !namesRoutes);
    }
}
