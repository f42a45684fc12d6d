using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Lifecycle;
using K8sConsul.Agent.Tests.Configuration;

namespace K8sConsul.Agent.Tests.Membership.AutoJoin;

/// <summary>These only load configurations. Nothing is queried or run.</summary>
public sealed class JoinEntryTests
{
    private const string Tag = "provider=aws tag_key=k tag_value=v";

    [Theory]
    [InlineData(Tag)]
    [InlineData("provider = aws\n\ttag_key=\"a b\" tag_value=\"\" region=cn-north-1 addr_type=public_v6 service=ec2")]
    [InlineData(Tag + " access_key_id=A secret_access_key=\"b=\" session_token=c endpoint=http://127.0.0.1:1")]
    [InlineData("exec=docker inspect -f {{.IPAddress}} a")]
    [InlineData("exec=discover -q addrs provider=gce tag_value=v")]
    [InlineData("exec=/opt/a=b/servers")]
    [InlineData("provider=k8s misspelt=1")]
    public void An_entry_is_kept_unchanged(string entry) => Assert.Equal([entry], Load("retry_join", entry).Config?.Join.RetryLan);

    [Fact]
    public void A_template_with_an_equals_sign_is_still_expanded() =>
        Assert.Equal(["a", "b"], Load("retry_join", "{{ $x := \"a b\" }}{{ $x }}").Config?.Join.RetryLan);

    [Theory]
    [InlineData("exec= ", "exec= needs a program")]
    [InlineData("exec=TOKEN=SECRET/a servers", "exec= must begin with a program")]
    [InlineData("exec= --token=SECRET", "exec= must begin with a program")]
    [InlineData("provider=aws tag_key=k", "provider=aws needs tag_key and tag_value")]
    [InlineData("provider=aws tag_value=v", "provider=aws needs tag_key and tag_value")]
    [InlineData(Tag + " secret_acces_key=SECRET", "secret_acces_key: unknown key")]
    [InlineData(Tag + " SECRET=x", "hidden: unknown key")]
    [InlineData(Tag + " service=ecs ecs_cluster=c", "service: only ec2 is supported")]
    [InlineData(Tag + " addr_type=private_v6", "addr_type: must be")]
    [InlineData(Tag + " region=a.example/", "region: must be")]
    [InlineData(Tag + " region=-eu-west-1", "region: must be")]
    [InlineData(Tag + " endpoint=localhost", "endpoint: must be")]
    [InlineData(Tag + " endpoint=http://a:SECRET@localhost", "endpoint: must be")]
    [InlineData(Tag + " secret_access_key=SECRET", "credentials need both")]
    [InlineData(Tag + " session_token=SECRET", "credentials need both")]
    public void A_mistake_refuses_the_configuration(string entry, string expected)
    {
        foreach (string key in new[] { "retry_join", "retry_join_wan", "start_join", "start_join_wan" })
        {
            string error = Load(key, entry).Error;
            Assert.Contains($"{key}: {expected}", error);
            Assert.DoesNotContain("SECRET", error);
        }
    }

    [Theory]
    [InlineData("10.0.0.1:8301", "10.0.0.1:8301")]
    [InlineData("provider=k8s label_selector=\"a=b\"", "provider=k8s label_selector=\"a=b\"")]
    [InlineData(Tag + " access_key_id=SECRET secret_access_key=\"SECRET SECRET\"", Tag + " access_key_id=hidden secret_access_key=hidden")]
    [InlineData(Tag + " session_token = SECRET", Tag + " session_token=hidden")]
    [InlineData(Tag + " secret_access_key=SEC RET", Tag + " secret_access_key=hidden hidden")]
    [InlineData(Tag + " secret_access_key=\"SECRET", Tag + " hidden")]
    [InlineData(Tag + " SECRET==", Tag + " hidden")]
    [InlineData("tag_key=k secret_acces_key=SECRET", "tag_key=k secret_acces_key=hidden")]
    [InlineData("endpoint=http://a:SECRET@localhost", "endpoint=hidden")]
    [InlineData("exec=/bin/servers", "exec=/bin/servers")]
    [InlineData(" exec= /bin/servers --token SECRET", "exec=/bin/servers hidden")]
    public void Secrets_are_hidden(string entry, string expected)
    {
        Assert.Equal(expected, JoinEntry.Redacted(entry));
        Assert.DoesNotContain("RET", ProviderArguments.Parse(entry, out _) ?? string.Empty);
    }

    [Theory]
    [InlineData("retry_join", "RetryJoinLAN")]
    [InlineData("retry_join_wan", "RetryJoinWAN")]
    [InlineData("start_join", "StartJoinAddrsLAN")]
    [InlineData("start_join_wan", "StartJoinAddrsWAN")]
    public void The_running_configuration_hides_them(string key, string shownAs)
    {
        RuntimeConfig config = Load(key, "exec=servers SECRET").Config!;
        Assert.Equal(["exec=servers hidden"], (IEnumerable<string>)DebugConfig.Of(config, "id")[shownAs]!);
    }

    private static ConfigOutcome Load(string key, string entry)
    {
        string source = $"data_dir = \"d\" bind_addr = \"127.0.0.1\" {key} = [{K8sConsul.Go.GoText.Quote(entry)}]";
        return new ConfigLoader(FakeHost.Usual()).Load(new ConfigInputs { HclFragments = [source] });
    }
}
