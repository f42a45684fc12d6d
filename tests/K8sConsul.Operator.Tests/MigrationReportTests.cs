using System.Text;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Planning;
using K8sConsul.Operator.Reconcilers;

namespace K8sConsul.Operator.Tests;

public sealed class MigrationReportTests
{
    [Theory]
    [InlineData("'Mode':'relaying','Stage':1,'RemainingClients':['a']", true, "Relaying", false)]
    [InlineData("'Mode':'returning','Stage':4", true, "Relaying", false)]
    [InlineData("'Mode':'relaying','Stage':1,'Sources':[{'Address':'a','Error':'timeout'}]", true, "SourceFailing", false)]
    [InlineData("'Mode':'relaying','Stage':1", false, "AclsMissing", true)]
    [InlineData("'Mode':'own','Stage':0", true, "HasOwnData", true)]
    [InlineData("'Mode':'own','Stage':3,'Sources':[{'Address':'a','Error':'timeout'}]", true, "Switched", false)]
    [InlineData("'Mode':'own','Stage':3,'RemainingClients':['a']", true, "ClientsLeft", true)]
    public void The_reason_follows_from_what_the_servers_report(string response, bool hasAcls, string reason, bool isFailure)
    {
        var observed = new Observed
        {
            Migration = MigrationResponse.Parse(Encoding.UTF8.GetBytes($"{{{response.Replace('\'', '"')}}}")),
            Consensus = new Consensus { HasForeignServers = true, HasForeignAcls = true },
        };

        var report = MigrationReport.Of(observed, hasAcls);

        Assert.Equal((reason, isFailure), (report.Reason, report.IsFailure));
    }

    [Theory]
    [InlineData("relaying", 1, false)]
    [InlineData("switching", 2, true)]
    [InlineData("returning", 4, true)]
    [InlineData("relaying", 5, true)]
    public void Missing_ACLs_have_a_remedy_at_every_stage_which_protects_the_data(string mode, int stage, bool mayHaveData)
    {
        byte[] response = Encoding.UTF8.GetBytes($$"""{"Mode": "{{mode}}", "Stage": {{stage}} }""");
        var consensus = new Consensus { HasForeignServers = true, HasForeignAcls = true };

        var observed = new Observed { Migration = MigrationResponse.Parse(response), Consensus = consensus };
        var report = MigrationReport.Of(observed, hasAcls: false);

        Assert.EndsWith("apply it again", report.Message, StringComparison.Ordinal);
        Assert.Equal(mayHaveData, report.Message.Contains("check that HashiCorp's servers have all data", StringComparison.Ordinal));
    }
}
