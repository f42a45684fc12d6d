using System.Text;
using K8sConsul.Proxy.Telemetry;

namespace K8sConsul.Proxy.Tests;

public sealed class StatsTagsTests
{
    private readonly List<string> _warnings = [];

    [Theory]
    [InlineData("nomad.job=shop", "# HELP up Up.\nup 1\n", "# HELP up Up.\nup{nomad_job=\"shop\"} 1\n")]
    [InlineData("canary;a=b=c;a=d", """calls{code="200"} 2""", """calls{canary="1",a="b=c",code="200"} 2""")]
    [InlineData("code=x;to=y", """calls{code="200",to="1"} 2""", """calls{code="200",to="1"} 2""")]
    [InlineData("a=\"\\\n", "up 1", """up{a="\"\\\n"} 1""")]
    public void Each_sample_gets_the_labels_that_it_lacks(string tags, string metrics, string expected)
    {
        byte[] text = StatsTags.Parse(tags.Split(';'), _warnings).AddTo(Encoding.UTF8.GetBytes(metrics));

        Assert.Equal(expected, Encoding.UTF8.GetString(text));
        Assert.Empty(_warnings);
    }

    [Fact]
    public void Invalid_and_surplus_tags_are_left_out_with_a_warning()
    {
        string[] invalid = ["", "__name__=a", "1=a", "le=1", "quantile", "long=" + new string('a', 600)];
        string[] tags = [.. invalid, .. Enumerable.Range(0, 40).Select(static n => $"t{n}")];

        string text = Encoding.UTF8.GetString(StatsTags.Parse(tags, _warnings).AddTo("up 1"u8));

        Assert.Equal($"up{{{string.Join(',', Enumerable.Range(0, 32).Select(static n => $"t{n}=\"1\""))}}} 1", text);
        Assert.Single(_warnings);
    }
}
