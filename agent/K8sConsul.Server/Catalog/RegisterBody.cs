using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Catalog;

/// <summary>The bodies of <c>/v1/catalog/register</c> and <c>/v1/catalog/deregister</c>.</summary>
internal static class RegisterBody
{
    /// <param name="datacenter">The datacenter of this server.</param>
    /// <returns>The command, and the datacenter that the body names, which may be empty.</returns>
    /// <exception cref="GoJsonException">The body is invalid. The message matches that of Go's decoder.</exception>
    public static (RegisterCommand Command, string Datacenter) Decode(ReadOnlySpan<byte> body, string datacenter)
    {
        RegisterRequest request = ApiFields.ReadRegisterRequest(JsonDecode.Object(body, "structs.RegisterRequest"), JsonPlace.Root);
        RegisterCommand command = (request with { Datacenter = datacenter }).ToCommand();
        command = command with
        {
            Service = command.Service is { } service ? Complete(service, request.PeerName) : null,
            Checks = [.. command.Checks.Select(check => Complete(check, request.PeerName))],
        };
        return (command, request.Datacenter);
    }

    /// <summary>
    /// The refusal for a body that cannot be decoded. If the unknown field is <c>Namespace</c>, the message adds that it belongs to Consul
    /// Enterprise.
    /// </summary>
    public static ApiRefusedException Refused(GoJsonException error) => ApiRefusedException.DecodeFailed(
        error, hint: error.UnknownField == "Namespace" ? " - Namespaces are a Consul Enterprise feature" : string.Empty);

    /// <exception cref="ApiRefusedException">500, with Consul's error text.</exception>
    public static void Validate(RegisterCommand command)
    {
        string? refused = CatalogRules.Node(command.Node, mayLackAddress: command.SkipNodeUpdate)
            ?? (command.Service is { } service ? CatalogRules.Service(service) : null)
            ?? CatalogRules.FindStoreError(command);
        if (refused is not null)
        {
            throw ApiRefusedException.Failed(refused);
        }
    }

    /// <returns>The command, and the datacenter that the body names, which may be empty.</returns>
    /// <exception cref="GoJsonException">The body is invalid. The message matches that of Go's decoder.</exception>
    public static (DeregisterCommand Command, string Datacenter) DecodeDeregister(ReadOnlySpan<byte> body)
    {
        var command = new DeregisterCommand(string.Empty, string.Empty, string.Empty);
        string wanted = string.Empty;
        foreach ((string name, GoJsonValue value) in JsonDecode.Object(body, "struct { Address string; *structs.Alias }").Members)
        {
            switch (name.ToLowerInvariant())
            {
                case "node":
                    command = command with { Node = JsonDecode.Text(value, ".Node") };
                    break;
                case "serviceid":
                    command = command with { ServiceId = JsonDecode.Text(value, ".ServiceID") };
                    break;
                case "checkid":
                    command = command with { CheckId = JsonDecode.Text(value, ".CheckID", "types.CheckID") };
                    break;
                case "datacenter":
                    wanted = JsonDecode.Text(value, ".Datacenter");
                    break;
                case "address" or "token":
                    _ = JsonDecode.Text(value, ".Address");
                    break;
                default:
                    throw JsonDecode.Unknown(name);
            }
        }

        return (command, wanted);
    }

    private static ServiceRecord Complete(ServiceRecord service, string peer) => service with
    {
        PeerName = service.PeerName.Length == 0 ? peer : service.PeerName,
        Id = service.Id.Length == 0 ? service.Service : service.Id,
        Weights = CatalogRules.Weights(service.Weights),
    };

    private static CheckRecord Complete(CheckRecord check, string peer) => check with
    {
        PeerName = check.PeerName.Length == 0 ? peer : check.PeerName,
        Type = check.Type.Length == 0 ? check.Definition?.Kind ?? string.Empty : check.Type,
        CheckId = check.CheckId.Length == 0 ? check.Name : check.CheckId,
    };
}
