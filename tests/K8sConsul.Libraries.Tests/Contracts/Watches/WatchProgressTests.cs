using K8sConsul.Contracts.Watches;

namespace K8sConsul.Contracts.Tests.Watches;

public sealed class WatchProgressTests
{
    private readonly WatchProgress _progress = new();

    [Fact]
    public void An_answer_is_news_when_it_differs_whatever_its_index()
    {
        Assert.Equal(0UL, _progress.Index);
        Assert.True(_progress.IsNews(5, "a"u8.ToArray()));
        Assert.False(_progress.IsNews(6, "a"u8.ToArray()));
        Assert.Equal(6UL, _progress.Index);
        Assert.True(_progress.IsNews(7, "b"u8.ToArray()));
        Assert.False(_progress.IsNews(7, "c"u8.ToArray()));
    }

    [Fact]
    public void After_a_failure_the_answer_is_told_again()
    {
        Assert.True(_progress.IsNews(5, "a"u8.ToArray()));
        Assert.Equal(TimeSpan.FromSeconds(5), _progress.Fail());
        Assert.Equal(0UL, _progress.Index);
        Assert.True(_progress.IsNews(5, "a"u8.ToArray()));
    }

    [Fact]
    public void Pauses_grow_up_to_three_minutes_and_start_again_after_an_answer()
    {
        Assert.Equal([5, 20, 45, 80, 125, 180, 180], Enumerable.Range(0, 7).Select(_ => _progress.Fail().TotalSeconds));
        _progress.IsNews(5, "a"u8.ToArray());
        Assert.Equal(5, _progress.Fail().TotalSeconds);
    }
}
