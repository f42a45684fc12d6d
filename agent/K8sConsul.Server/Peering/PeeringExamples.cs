using K8sConsul.Api;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Server.Peering;

internal static class PeeringExamples
{
    private const string SecretOfPeer = "[introduction.response.EstablishmentSecret]";

    private const string Invitation = """
        {"ServerAddresses": [], "PeerID": "[uuid]", "EstablishmentSecret": "[uuid]", "Remote": {"Datacenter": "dc2"}}
        """;

    public static RequestExample[] CreateToken =>
    [
        Of("[body.PeerName]", """{"PeerName": "[new]", "ServerExternalAddresses": ["http://127.0.0.1"]}""") with
        {
            Name = "peering",
            BodyType = typeof(PeeringTokenRequest),
        },
    ];

    public static RequestExample[] Delete => [new("[peering.body.PeerName]")];

    public static RequestExample[] Introduce =>
    [
        Of("[peering.body.PeerName]", Invitation) with
        {
            Name = "introduction",
            BodyType = typeof(PeeringInvitation),
            Token = "[peering.response.PeeringToken.EstablishmentSecret]",
            Fixed = ["ServerAddresses"],
        },
    ];

    public static RequestExample[] End => [Of("[peering.body.PeerName]", string.Empty) with { Token = SecretOfPeer }];

    public static RequestExample[] Trust =>
    [
        Of("[peering.body.PeerName]", """{"TrustDomain": "[uuid].consul", "Roots": "[root]", "PeerName": "a", "HasMeshGateway": true}""")
            with { Token = SecretOfPeer },
    ];

    private static RequestExample Of(string peer, string body) =>
        new(Body: body) { Reads = [$"/v1/peering/{peer}"], Deletes = [$"DELETE /v1/peering/{peer}"] };
}
