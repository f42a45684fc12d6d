using System.Text.Json;
using K8sConsul.TemplateRunner.Secrets;

namespace K8sConsul.TemplateRunner.Tests.Secrets;

public sealed class SecretScheduleTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.FromUnixTimeSeconds(1000);
    private static readonly SecretSchedule Schedule = new(TimeSpan.FromMinutes(5), Threshold: 0.9, Jitter: 0.5);

    [Theory]
    [InlineData("""{"lease_id":"a","lease_duration":100,"renewable":true}""", 45, true)]
    [InlineData("""{"lease_id":"a","lease_duration":1,"renewable":true}""", 0.5, true)]
    [InlineData("""{"lease_id":"a","lease_duration":0,"renewable":true}""", 270, false)]
    [InlineData("""{"auth":{"lease_duration":100,"renewable":true}}""", 45, true)]
    [InlineData("""{"auth":{"lease_duration":100,"renewable":false}}""", 90, false)]
    [InlineData("""{"lease_id":"a","lease_duration":100,"data":{"certificate":"c","expiration":9000}}""", 90, false)]
    [InlineData("""{"lease_duration":2764800,"auth":null}""", 2488320, false)]
    [InlineData("""{"data":{"certificate":"c","expiration":1100}}""", 90, false)]
    [InlineData("""{"data":{"certificate":"c","expiration":900}}""", 270, false)]
    [InlineData("""{"data":{"certificate":"c","expiration":"soon"}}""", 270, false)]
    [InlineData("""{"data":{"rotation_period":60,"ttl":20}}""", 21, false)]
    [InlineData("""{"data":{"rotation_schedule":"0 * * * *","ttl":20}}""", 21, false)]
    [InlineData("""{"data":{"secret_id":"s","secret_id_ttl":100}}""", 90, false)]
    [InlineData("""{"lease_duration":0,"data":{"data":{}}}""", 270, false)]
    public void A_response_decides_the_next_step(string response, double seconds, bool renews)
    {
        SecretStep step = Schedule.AfterRead(JsonElement.Parse(response), Now)!.Value;
        Assert.Equal(seconds, step.Wait.TotalSeconds, precision: 3);
        Assert.Equal(renews, step.Renews);
    }

    [Fact]
    public void A_secret_that_is_being_rotated_has_no_step() =>
        Assert.Null(Schedule.AfterRead(JsonElement.Parse("""{"data":{"rotation_period":60,"ttl":0}}"""), Now));

    [Theory]
    [InlineData("""{"lease_duration":100,"renewable":true}""", 45, true)]
    [InlineData("""{"lease_duration":60,"renewable":true}""", 27, false)]
    [InlineData("""{"lease_duration":0,"renewable":true}""", 0.5, false)]
    [InlineData("""{"lease_duration":100,"renewable":false}""", 45, false)]
    public void A_shrinking_lease_is_replaced_before_it_ends(string response, double seconds, bool renews)
    {
        SecretStep step = Schedule.AfterRenewal(JsonElement.Parse(response), TimeSpan.FromSeconds(100));
        Assert.Equal(seconds, step.Wait.TotalSeconds, precision: 3);
        Assert.Equal(renews, step.Renews);
    }

    [Theory]
    [InlineData(0.9, 0, 85)]
    [InlineData(0.9, 1, 95)]
    [InlineData(0.98, 1, 99)]
    [InlineData(0.04, 0, 2)]
    public void The_jitter_stays_within_the_lease(double threshold, double jitter, double seconds) => Assert.Equal(
        seconds, (Schedule with { Threshold = threshold, Jitter = jitter }).Replace(TimeSpan.FromSeconds(100)).Wait.TotalSeconds, 3);

    [Fact]
    public void A_certificate_of_an_earlier_run_is_kept_until_its_threshold()
    {
        Assert.Equal(40, Schedule.AfterRestore(Now.AddSeconds(-50), Now.AddSeconds(50), Now)!.Value.Wait.TotalSeconds, precision: 3);
        Assert.Null(Schedule.AfterRestore(Now.AddSeconds(-95), Now.AddSeconds(5), Now));
    }
}
