using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Certificates;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Certificates;

public sealed class CaSpellingTests
{
    [Theory]
    [InlineData("""{"LeafCertTTL":"5h"}""", """{"LeafCertTTL":"5h"}""")]
    [InlineData("""{"leaf_cert_ttl":"5h","PrivateKeyBits":384}""", """{"PrivateKeyBits":384,"leaf_cert_ttl":"5h"}""")]
    [InlineData("""{"LEAFCERTTTL":"5h"}""", """{"LEAFCERTTTL":"5h"}""")]
    [InlineData("""{"leaf_cert_ttl":"9h","LeafCertTTL":"5h"}""", """{"LeafCertTTL":"5h"}""")]
    public void Settings_read_back_as_they_were_written_and_are_stored_as_Consul_reads_them(string written, string shown)
    {
        CaConfigurationRecord config = Put(written, stored: null);

        Assert.Equal(shown, Get(config));
        Assert.Equal("5h", (string?)JsonNode.Parse(config.Config)!["LeafCertTTL"]);
        Assert.Equal(TimeSpan.FromHours(5), CaSettings.ReadStored(config.Config).LeafTtl);
    }

    [Fact]
    public void A_key_in_snake_case_is_hidden_and_kept_when_the_response_is_written_back()
    {
        CaConfigurationRecord config = Put("""{"private_key":"-----BEGIN EC PRIVATE KEY-----"}""", stored: null);

        Assert.Equal("""{"private_key":"hidden"}""", Get(config));
        Assert.Equal(config.Config, Put(Get(config), config).Config);
    }

    private static CaConfigurationRecord Put(string settings, CaConfigurationRecord? stored) =>
        CaConfigurationJson.Read(Encoding.UTF8.GetBytes("""{"Provider":"consul","Config":""" + settings + "}"), stored);

    private static string Get(CaConfigurationRecord config)
    {
        using var text = new PooledBuffer();
        CaConfigurationJson.Write(new GoJsonWriter(text, pretty: false), config);
        return JsonNode.Parse(text.Span)!["Config"]!.ToJsonString();
    }
}
