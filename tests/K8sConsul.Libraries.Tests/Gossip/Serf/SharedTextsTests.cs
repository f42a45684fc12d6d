namespace K8sConsul.Gossip.Tests.Serf;

public sealed class SharedTextsTests
{
    [Fact]
    public void Equal_texts_become_one()
    {
        var texts = new SharedTexts();
        string first = texts.Share(new string('a', 10));

        Assert.Same(first, texts.Share(new string('a', 10)));
        Assert.Equal("b", texts.Share("b"));
    }

    /// <summary>More different texts than are remembered, and long ones: each comes back as it is.</summary>
    [Fact]
    public void Every_text_stays_what_it_is()
    {
        var texts = new SharedTexts();
        for (int length = 0; length < 2_000; length++)
        {
            string text = new('x', length);
            Assert.Equal(text, texts.Share(text));
        }
    }
}
