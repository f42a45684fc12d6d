using K8sConsul.Api;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Server.Autopilot;

internal static class AutopilotExamples
{
    public static RequestExample[] Configure =>
    [
        new(Body: """{"LastContactThreshold": "1s", "MaxTrailingLogs": 250, "ServerStabilizationTime": "10s"}""")
        {
            BodyType = typeof(AutopilotConfiguration),
            Reads = ["/v1/operator/autopilot/configuration"],
        },
    ];
}
