using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Tests.Configuration;

namespace K8sConsul.Agent.Tests.Audit;

public sealed class AuditSettingsTests
{
    private const string Acls = "acl { enabled = true }";

    [Fact]
    public void The_settings_of_Consul_Enterprise_are_read_from_several_blocks()
    {
        ConfigOutcome outcome = Load(Acls, """
            audit {
              enabled = true
              sink "My sink" {
                type = "file"
                format = "json"
                path = "data/audit/audit.json"
                delivery_guarantee = "best-effort"
                mode = "0640"
                rotate_duration = "1h"
                rotate_max_files = 15
                rotate_bytes = 25165824
              }
              sink "out" {
                path = "/dev/stdout"
                exclude = ["GET /v1/health/", "/v1/status/"]
              }
            }
            """);

        Assert.Empty(outcome.Warnings);
        Assert.Equal(
            [
                ("My sink", "data/audit/audit.json", "640", TimeSpan.FromHours(1), 25165824L, 15L),
                ("out", "/dev/stdout", "600", TimeSpan.FromHours(24), 0L, 0L),
            ],
            outcome.Config!.Audit.Sinks.Select(static sink =>
                (sink.Name, sink.Path, Convert.ToString((int)sink.Mode, 8), sink.RotateDuration, sink.RotateBytes, sink.RotateMaxFiles)));
        Assert.Equal([("GET", "/v1/health/"), (string.Empty, "/v1/status/")], outcome.Config.Audit.Sinks[1].Exclusions);
    }

    [Theory]
    [InlineData("", "path must name a file")]
    [InlineData("""path = "folder/" """, "path must name a file")]
    [InlineData("""path = "./good.json" """, "the sink \"good\" has the same path")]
    [InlineData("path = 7", "'path' expected type 'string'")]
    [InlineData("""path = "x" type = "syslog" """, "type must be \"file\"")]
    [InlineData("""path = "x" format = "text" """, "format must be \"json\"")]
    [InlineData("""path = "x" delivery_guarantee = "enforced" """, "delivery_guarantee must be \"best-effort\"")]
    [InlineData("""path = "x" mode = "0690" """, "mode must be")]
    [InlineData("""path = "x" mode = "0400" """, "mode must be")]
    [InlineData("""path = "x" mode = "4600" """, "mode must be")]
    [InlineData("""path = "x" rotate_duration = "1 day" """, "rotate_duration must be")]
    [InlineData("""path = "x" rotate_bytes = -1""", "negative")]
    [InlineData("""path = "x" exclude = ["get /v1/"]""", "exclude has \"get /v1/\"")]
    [InlineData("""path = "x" exclude = [""]""", "exclude has \"\"")]
    public void A_mistake_turns_only_its_sink_off_and_stops_no_agent(string block, string reason)
    {
        ConfigOutcome outcome = Load(Acls, $$"""audit { enabled = true sink "good" { path = "good.json" } sink "odd" { {{block}} } }""");

        Assert.Equal("good", Assert.Single(outcome.Config!.Audit.Sinks).Name);
        string unusable = Assert.Single(outcome.Config.Audit.Unusable);
        Assert.StartsWith("audit.sink \"odd\" is off: ", unusable);
        Assert.Contains(reason, unusable);
        Assert.Equal([unusable], outcome.Warnings);
    }

    [Theory]
    [InlineData("", """enabled = true sink "a" { path = "a" }""", 0, 1, "needs acl.enabled")]
    [InlineData(Acls, "enabled = true", 0, 1, "needs an audit.sink")]
    [InlineData(Acls, """sink "a" { path = "a" }""", 0, 0, "no effect without audit.enabled")]
    [InlineData(Acls, """enabled = true sink "a" { path = "a" rotate_byte = 1 }""", 1, 0, "did you mean rotate_bytes?")]
    public void A_setting_without_an_effect_gives_a_warning(string acls, string section, int sinks, int unusable, string warning)
    {
        ConfigOutcome outcome = Load(acls, $"audit {{ {section} }}");

        Assert.Equal((sinks, unusable), (outcome.Config!.Audit.Sinks.Count, outcome.Config.Audit.Unusable.Count));
        Assert.Contains(warning, Assert.Single(outcome.Warnings));
    }

    [Fact]
    public void The_number_of_sinks_is_bounded()
    {
        string blocks = string.Concat("abcde".Select(static name => $$"""sink "{{name}}" { path = "{{name}}" } """));

        AuditConfig config = Load(Acls, $"audit {{ enabled = true {blocks} }}").Config!.Audit;

        Assert.Equal(4, config.Sinks.Count);
        Assert.Contains("at most 4 sinks", Assert.Single(config.Unusable));
    }

    /// <summary>Release 2.2 refuses such a file too, so no upgraded agent stops for it.</summary>
    [Fact]
    public void Two_sinks_with_one_name_in_a_file_are_refused()
    {
        const string Section = """audit { enabled = true sink "file" { path = "a" } sink "file" { path = "b" } }""";

        ConfigOutcome outcome = new ConfigLoader(FakeHost.Usual()).Load(new ConfigInputs { HclFragments = [Section] });

        Assert.Contains("several blocks with the name \"file\"", outcome.Error);
    }

    private static ConfigOutcome Load(params string[] settings)
    {
        ConfigOutcome outcome = new ConfigLoader(FakeHost.Usual())
            .Load(new ConfigInputs { HclFragments = ["data_dir = \"d\" bind_addr = \"127.0.0.1\"", .. settings] });
        Assert.True(outcome.Config is not null, outcome.Error);
        return outcome;
    }
}
