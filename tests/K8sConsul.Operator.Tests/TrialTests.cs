using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests;

public sealed class TrialTests
{
    [Theory]
    [InlineData("state: {terminated: {exitCode: 0}}, lastState: {terminated: {exitCode: 78}}", 1, true, "Passed")]
    [InlineData("state: {running: {}}, lastState: {terminated: {exitCode: 78}}", 600, true, "Refused")]
    [InlineData("state: {terminated: {exitCode: 137, reason: OOMKilled}}", 1, true, "Refused")]
    [InlineData("state: {terminated: {exitCode: 78, message: 'open /consul/data/tls.key'}}", 1, true, "Skipped")]
    [InlineData("state: {terminated: {exitCode: 78, message: \"does not contain the agent's own address\"}}", 1, true, "Skipped")]
    [InlineData("state: {terminated: {exitCode: 69}}", 1, true, "Skipped")]
    [InlineData("state: {waiting: {reason: CreateContainerConfigError}}", 1, true, "Refused")]
    [InlineData("state: {waiting: {reason: ImagePullBackOff}}", 600, true, "Refused")]
    [InlineData("state: {waiting: {reason: ImagePullBackOff}}", 1, false, "Skipped")]
    [InlineData("state: {waiting: {reason: ContainerCreating}}", 60, true, "Running")]
    [InlineData("state: {waiting: {reason: ContainerCreating}}", 600, true, "Skipped")]
    public void Only_a_fault_of_the_template_refuses_it(string status, int ageSeconds, bool isImageNew, string verdict)
    {
        V1Pod pod = Yaml.To<V1Pod>($"{{spec: {{nodeName: a}}, status: {{containerStatuses: [{{name: consul, {status}}}]}}}}");

        Assert.Equal(verdict, TrialResult.Of(pod, TimeSpan.FromSeconds(ageSeconds), isImageNew).Verdict.ToString());
    }

    [Theory]
    [InlineData("{name: logs, volumeMounts: [{name: temporary, mountPath: /a, readOnly: true}]}", true)]
    [InlineData("{name: writer, volumeMounts: [{name: local, mountPath: /a}]}", false)]
    [InlineData("{name: consul, command: [wrapper]}", false)]
    public void A_pod_is_tried_only_if_the_trial_sees_its_files_and_its_command(string container, bool isTried)
    {
        ClusterLayout layout = LayoutOf($"podTemplate: {{spec: {{containers: [{container}]}}}}");

        Assert.Equal(isTried, TrialJob.WhyImpossible(ServerObjects.Template(layout, "image").Spec) is null);
    }

    [Theory]
    [CiTier]
    [InlineData(false, "", 0)]
    [InlineData(false, "config: {dns_config: {only_pasing: true}}", 78)]
    [InlineData(false, "config: {cert_file: /absent, key_file: /absent}", 78)]
    [InlineData(false, "extraArgs: [-log-levl=debug]", 78)]
    [InlineData(false, "extraArgs: [-enable-script-checks], config: {check: {name: a, args: [ls], interval: 9s}}", 0)]
    [InlineData(false, "config: {ports: {peering: 8505}}", 0)]
    [InlineData(true, "", 0)]
    [InlineData(true, "extraArgs: [-log-levl=debug]", 78)]
    public Task The_program_of_the_image_judges_the_configuration(bool isPreviousRelease, string servers, int exitCode) =>
        AssertVerdictAsync(isPreviousRelease ? Release.Previous.Program : AgentProcess.Program, servers, exitCode);

    [Theory]
    [FullTier(Part.Controllers)]
    [InlineData("config: {ports: {peering: 8505}}", 78)]
    [InlineData("", 0)]
    [InlineData("extraArgs: [-enable-script-checks]", 69)]
    public Task The_release_before_rehearsals_judges_only_files(string servers, int exitCode) =>
        AssertVerdictAsync(Release.BeforeRehearsals.Program, servers, exitCode);

    private static async Task AssertVerdictAsync(string program, string servers, int exitCode)
    {
        using var shell = new Shell(program);
        await shell.RunStrictAsync("mkdir data config operator");
        ClusterLayout layout = LayoutOf(servers);
        foreach ((string name, string text) in ServerObjects.Configuration(layout, expected: null).Typed.Data)
        {
            await File.WriteAllTextAsync(Path.Combine(shell.Directory, "operator", name), text);
        }

        V1Job job = new TrialJob(layout, layout.ServersName).Job(ServerObjects.Template(layout, "image"), "hash", "config").Typed;
        IList<string> arguments = job.Spec.Template.Spec.Containers[0].Args;
        string flags = string.Join(' ', arguments.Skip(3)).Replace("/consul/", "").Replace("$(POD_IP)", "127.0.0.1");
        ShellResult result = await shell.RunAsync(
            $"POD_IP=127.0.0.1 CONSUL_DATA_DIR=data CONSUL_CONFIG_DIR=config sh -c \"$SCRIPT\" {flags}", ("SCRIPT", arguments[2]));

        Assert.True(result.ExitCode == exitCode, result.ToString());
    }

    private static ClusterLayout LayoutOf(string servers) =>
        new(Yaml.To<ConsulCluster>($"{{metadata: {{name: consul, namespace: default}}, spec: {{servers: {{{servers}}}}}}}"), "consul");
}
