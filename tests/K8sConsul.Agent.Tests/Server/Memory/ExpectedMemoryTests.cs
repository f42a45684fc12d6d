using K8sConsul.Api.Memory;

namespace K8sConsul.Server.Tests.Memory;

public sealed class ExpectedMemoryTests
{
    [Fact]
    public void An_expectation_ends_with_its_request_or_after_two_seconds_and_only_once()
    {
        var time = new ManualTime();
        var expected = new ExpectedMemory(time);
        ExpectedMemory.Expectation answered = expected.Add(1);
        ExpectedMemory.Expectation waiting = expected.Add(10);

        time.Advance(TimeSpan.FromSeconds(1));
        using ExpectedMemory.Expectation later = expected.Add(100);
        answered.Dispose();
        Assert.Equal(110, expected.Bytes);

        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(100, expected.Bytes);
        waiting.Dispose();
        Assert.Equal(100, expected.Bytes);
    }
}
