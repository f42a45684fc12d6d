using K8sConsul.Api;
using K8sConsul.Go;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Catalog;

/// <summary>
/// Validates registrations before they are proposed, in addition to <see cref="ServiceRules"/>. The error texts and the order of the checks
/// are Consul's. Each rule returns the first violation, or null.
/// </summary>
public static class CatalogRules
{
    public static string? Node(NodeRecord node, bool mayLackAddress)
    {
        if (node.Node.Length == 0)
        {
            return "Must provide node";
        }

        if (node.Address.Length == 0 && !mayLackAddress)
        {
            return "Must provide address if SkipNodeUpdate is not set";
        }

        return node.Id.Length > 0 && Uuid.Parse(node.Id) is { } error ? "Bad node ID: " + error : null;
    }

    public static string? Service(ServiceRecord service)
    {
        if ((ServiceRules.Ports(service, mayRepeatDefault: true) ?? ServiceRules.Kind(service)) is { } error)
        {
            return error;
        }

        if (service.Id.Length > 0 && service.Service.Length == 0)
        {
            return "Must provide service name with ID";
        }

        return ServiceRules.Address(service.Address);
    }

    /// <summary>Finds the errors that Consul's state store reports partway through a registration, which it then rolls back.</summary>
    public static string? FindStoreError(RegisterCommand command)
    {
        if (command.Service is { } service)
        {
            if (ServiceRules.Meta(service.Meta ?? StringMap.Empty, service.Kind) is { } error)
            {
                return $"failed inserting service: Invalid Service Meta for node {command.Node.Node} and serviceID {service.Id}: {error}";
            }

            if (service.Id.Length == 0)
            {
                return "failed inserting service: failed inserting service: object missing primary index";
            }
        }

        return command.Checks.Any(check => check.CheckId.Length == 0)
            ? $"failed inserting check: failed inserting check: object missing primary index on node {GoText.Quote(command.Node.Node)}"
            : null;
    }

    /// <summary>Silently replaces invalid weights with the default.</summary>
    public static ServiceWeights Weights(ServiceWeights given) =>
        ServiceRules.Weights(given) is null ? given : ServiceWeights.Default;
}
