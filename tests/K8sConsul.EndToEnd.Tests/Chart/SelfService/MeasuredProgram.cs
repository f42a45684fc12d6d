using System.Diagnostics;
using System.Globalization;

namespace K8sConsul.Chart.Tests.SelfService;

/// <summary>One of our programs as a process of its own, with a service account whose requests the API server counts.</summary>
internal sealed class MeasuredProgram(KubeApiServer server, string account, BackgroundProcess process) : IAsyncDisposable
{
    public string Log => process.Log;

    /// <param name="start">Gets the path of the account's kubeconfig.</param>
    public static async Task<MeasuredProgram> StartAsync(
        KubeApiServer server, string inNamespace, string account, Func<string, ProcessStartInfo> start)
    {
        // The API server has a counter for each flow schema, and none for each client.
        await server.ApplyAsync(inNamespace, $$"""
            apiVersion: flowcontrol.apiserver.k8s.io/v1
            kind: FlowSchema
            metadata: {name: {{account}} }
            spec:
              matchingPrecedence: 50
              priorityLevelConfiguration: {name: workload-low}
              rules:
                - subjects: [{kind: ServiceAccount, serviceAccount: {namespace: {{inNamespace}}, name: {{account}} } }]
                  resourceRules: [{verbs: ["*"], apiGroups: ["*"], resources: ["*"], clusterScope: true, namespaces: ["*"]}]
                  nonResourceRules: [{verbs: ["*"], nonResourceURLs: ["*"]}]
            """);
        return new MeasuredProgram(server, account, new BackgroundProcess(start(await server.KubeconfigOfAsync(inNamespace, account))));
    }

    /// <returns>The resident memory now, and the processor time and the requests to the API server since the start.</returns>
    public async Task<(double Mebibytes, TimeSpan Processor, int Requests)> SampleAsync()
    {
        int requests = (await server.KubectlAsync("get", "--raw", "/metrics")).Split('\n')
            .Where(line => line.StartsWith($"apiserver_flowcontrol_dispatched_requests_total{{flow_schema=\"{account}\"", StringComparison.Ordinal))
            .Sum(line => int.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
        using var running = Process.GetProcessById(process.Id);
        return (running.WorkingSet64 / 1048576.0, running.TotalProcessorTime, requests);
    }

    public ValueTask DisposeAsync() => process.DisposeAsync();
}
