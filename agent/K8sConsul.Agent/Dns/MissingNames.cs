namespace K8sConsul.Agent.Dns;

/// <summary>Says why a question has got NXDOMAIN.</summary>
internal static class MissingNames
{
    /// <returns>Null if a resolver has probably made the name from another one and its search domain.</returns>
    public static string? Explain(QuestionTarget target, ResolvedAnswer answer)
    {
        if (target.Tag.Contains('.', StringComparison.Ordinal) || target.Name.Contains('.', StringComparison.Ordinal))
        {
            return null;
        }

        // A search list with node.consul first asks for a node of every name.
        return target.Kind switch
        {
            QuestionKind.Service or QuestionKind.Connect or QuestionKind.Ingress => OfService(target, answer),
            QuestionKind.VirtualIp => "the service has no virtual address",
            QuestionKind.PreparedQuery => "the prepared query does not exist, or finds no healthy instance",
            _ => null,
        };
    }

    private static string OfService(QuestionTarget target, ResolvedAnswer answer)
    {
        if (!answer.IsOfMissingService)
        {
            return "its datacenter or peer is not known";
        }

        if (answer.HasUnhealthyInstances)
        {
            return "no instance that matches is healthy";
        }

        if (target.Kind != QuestionKind.Service)
        {
            return target.Kind == QuestionKind.Connect ? "no instance is in the service mesh" : "no ingress gateway exposes the service";
        }

        if (target.Tag.Length > 0)
        {
            return $"no instance of {target.Name} has the tag {target.Tag}";
        }

        return target.Port.Length > 0 ? $"no instance of {target.Name} has the port {target.Port}" : "no such service";
    }
}
