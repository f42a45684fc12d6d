using System.Text;
using K8sConsul.Contracts.Watches;

namespace K8sConsul.Contracts.Tests.Watches;

public sealed class WatchProgressTests
{
    private readonly WatchProgress _progress = new();

    [Fact]
    public void An_answer_is_news_when_it_differs_whatever_its_index()
    {
        Assert.Equal(0UL, _progress.Index);
        Assert.True(IsNews(5, "1"));
        Assert.False(IsNews(6, "1"));
        Assert.Equal(6UL, _progress.Index);
        Assert.True(IsNews(7, "2"));
        Assert.True(IsNews(7, "3"));
        Assert.False(IsNews(7, "3"));
    }

    [Fact]
    public void After_a_failure_the_answer_is_told_again()
    {
        Assert.True(IsNews(5, "1"));
        Assert.Equal(TimeSpan.FromSeconds(5), _progress.Fail());
        Assert.Equal(0UL, _progress.Index);
        Assert.True(IsNews(5, "1"));
    }

    [Fact]
    public void Pauses_grow_up_to_three_minutes_and_start_again_after_an_answer()
    {
        Assert.Equal([5, 20, 45, 80, 125, 180, 180], Enumerable.Range(0, 7).Select(_ => _progress.Fail().TotalSeconds));
        IsNews(5, "1");
        Assert.Equal(5, _progress.Fail().TotalSeconds);
    }

    private bool IsNews(ulong index, string json) => _progress.Compare(index, Encoding.UTF8.GetBytes(json)) != ResultChange.None;
}
