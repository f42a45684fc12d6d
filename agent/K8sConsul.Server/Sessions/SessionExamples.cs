using K8sConsul.Api;

namespace K8sConsul.Server.Sessions;

internal static class SessionExamples
{
    private const string Session = """
        {"Name": "[item]", "Node": "big", "LockDelay": "1s", "Behavior": "delete", "TTL": "1h",
         "Checks": ["serfHealth"], "NodeChecks": ["serfHealth"], "ServiceChecks": [{"ID": "serfHealth", "Namespace": ""}]}
        """;

    public static RequestExample[] Create =>
    [
        new(Body: Session)
        {
            Name = "session",
            Reads = ["/v1/session/info/[response.ID]", "/v1/session/node/[body.Node]"],
            Deletes = ["PUT /v1/session/destroy/[response.ID]"],
        },
    ];

    public static RequestExample[] Destroy => [new("[holder]")];
}
