using K8sConsul.Operator.Execution;

namespace K8sConsul.Operator.Tests;

public sealed class WrittenObjectsTests
{
    private readonly ManualTime _time = new();
    private readonly List<int> _read = [];

    [Theory]
    [InlineData(12)]
    [InlineData(50)]
    public async Task Every_object_gets_its_turn_and_their_number_does_not_raise_the_rate(int count)
    {
        WrittenObjects written = Write(count);
        written.Set("forgotten", "content", "1");
        _time.Advance(TimeSpan.FromSeconds(30));
        await CheckAsync(written, count, isUrgent: false);

        for (int pass = 0; pass < count; pass++)
        {
            int before = _read.Count;
            _time.Advance(TimeSpan.FromSeconds(10));
            await CheckAsync(written, count, isUrgent: false);
            Assert.InRange(_read.Count - before, 0, 1);
        }

        Assert.Equal(Enumerable.Range(0, count), _read.Distinct().Order());
    }

    [Fact]
    public async Task No_object_waits_for_more_than_ten_minutes()
    {
        WrittenObjects written = Write(500);
        _time.Advance(TimeSpan.FromMinutes(10));

        await CheckAsync(written, 500, isUrgent: false);

        Assert.Equal(500, _read.Count);
    }

    [Fact]
    public async Task An_urgent_check_waits_only_for_the_minimum_age()
    {
        WrittenObjects written = Write(20);
        await CheckAsync(written, 20, isUrgent: true);
        Assert.Empty(_read);

        _time.Advance(TimeSpan.FromSeconds(30));
        await CheckAsync(written, 20, isUrgent: true);
        Assert.Equal(20, _read.Count);
    }

    [Theory]
    [InlineData("content", "1", true)]
    [InlineData("content", "2", false)]
    [InlineData("content", null, false)]
    [InlineData("other", "1", false)]
    public async Task An_object_is_intact_if_content_and_version_are_the_same(string content, string? version, bool expected)
    {
        WrittenObjects written = Write(1);
        _time.Advance(TimeSpan.FromSeconds(30));

        Assert.Equal(expected, await written.IsIntactAsync("0", content, isUrgent: false, () => Task.FromResult(version)));
    }

    private WrittenObjects Write(int count)
    {
        var written = new WrittenObjects(TimeSpan.FromSeconds(30), _time);
        for (int number = 0; number < count; number++)
        {
            written.Set($"{number}", "content", "1");
        }

        return written;
    }

    private async Task CheckAsync(WrittenObjects written, int count, bool isUrgent)
    {
        foreach (int number in Enumerable.Range(0, count))
        {
            Assert.True(await written.IsIntactAsync($"{number}", "content", isUrgent, () =>
            {
                _read.Add(number);
                return Task.FromResult<string?>("1");
            }));
        }
    }
}
