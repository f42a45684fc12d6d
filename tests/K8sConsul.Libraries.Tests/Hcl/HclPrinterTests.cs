using System.Text;

namespace K8sConsul.Hcl.Tests;

/// <summary>Texts are those that <c>consul acl translate-rules</c> of 1.8.7 prints.</summary>
public sealed class HclPrinterTests
{
    [Theory]
    [InlineData("key \"a\" { policy = \"read\" intentions=\"write\" }", "KEY \"a\" {\n  policy = \"read\"\n\n  intentions = \"write\"\n}")]
    [InlineData("key \"a\" {}\nx=1", "KEY \"a\" {}\n\nx = 1")]
    [InlineData("\"key\" \"a\" { \"policy\" = \"read\" }", "KEY \"a\" {\n  policy = \"read\"\n}")]
    [InlineData("a \"b\" { c { d = [1,2, \"x\"] } }", "a \"b\" {\n  c {\n    d = [1, 2, \"x\"]\n  }\n}")]
    [InlineData("h = <<EOF\nabc\nEOF\n", "h = <<EOF\nabc\nEOF")]
    [InlineData("{\"key\":{\"a\":{\"policy\":\"read\"},\"\":{\"policy\":\"write\"}},\"operator\":\"read\"}", "KEY \"a\" {\n  policy = \"read\"\n}\n\nKEY \"\" {\n  policy = \"write\"\n}\n\n\"operator\" = \"read\"")]
    [InlineData("  ", "")]
    public void A_text_is_written_in_Go_s_layout(string source, string expected)
    {
        Assert.Equal(expected, HclPrinter.TryPrint(Encoding.UTF8.GetBytes(source), name => name == "key" ? "KEY" : name, out string error));
        Assert.Empty(error);
    }

    [Fact]
    public void A_mistake_is_told_in_the_parser_s_words()
    {
        Assert.Null(HclPrinter.TryPrint("zz"u8, name => name, out string error));
        Assert.Equal("At 1:4: key 'zz' expected start of object ('{') or assignment ('=')", error);
    }
}
