using System.Text;

namespace K8sConsul.Go.Tests;

public sealed class FileTextTests
{
    private static readonly byte[][] s_savings =
    [
        "[é]"u8.ToArray(),
        [0xef, 0xbb, 0xbf, .. "[é]"u8],
        [0xff, 0xfe, .. Encoding.Unicode.GetBytes("[é]")],
        [0xfe, 0xff, .. Encoding.BigEndianUnicode.GetBytes("[é]")],
        [0xff, 0xfe, 0, 0, .. Encoding.UTF32.GetBytes("[é]")],
        Encoding.Unicode.GetBytes("[é]"),
        Encoding.BigEndianUnicode.GetBytes("[é]"),
    ];

    [Fact]
    public void A_text_is_the_same_however_it_was_saved()
    {
        foreach (byte[] content in s_savings)
        {
            Assert.Equal("[é]"u8.ToArray(), FileText.ToUtf8(content).ToArray());
            Assert.Empty(FileText.FindError(FileText.ToUtf8(content)));
        }
    }

    [Theory]
    [InlineData("é", "line 1, column 1: byte 0xe9 is not UTF-8; save the file as UTF-8")]
    [InlineData("a\nbcé", "line 2, column 3: byte 0xe9 is not UTF-8; save the file as UTF-8")]
    public void The_first_byte_of_a_code_page_is_named(string text, string mistake)
    {
        Assert.Equal(mistake, FileText.FindError(FileText.ToUtf8(Encoding.Latin1.GetBytes(text))));
    }

    [Fact]
    public void A_short_text_is_taken_as_it_is()
    {
        foreach (byte[] content in new byte[][] { [], [0], [0xff], [(byte)'a', 0], [0xef, 0xbb] })
        {
            Assert.Equal(content, FileText.ToUtf8(content).ToArray());
        }
    }

    [Theory]
    [InlineData(".#web.json", true)]
    [InlineData("#web.json#", true)]
    [InlineData("web.json~", true)]
    [InlineData(".web.json.swp", true)]
    [InlineData(".~lock.web.json#", true)]
    [InlineData("._web.json", true)]
    [InlineData(".DS_Store", true)]
    [InlineData("web.json", false)]
    [InlineData(".web.json", false)]
    [InlineData("web.swp", false)]
    [InlineData("web#1.json", false)]
    public void Files_of_editors_are_known_by_their_names(string name, bool isOne)
    {
        Assert.Equal(isOne, EditorFiles.IsOne(name));
    }
}
