using System.Text;
using K8sConsul.Proxy.Messages;

namespace K8sConsul.Proxy.Tests;

public sealed class HttpNumberTests
{
    [Theory]
    [InlineData("0", 0L)]
    [InlineData("000000000000000000000000042", 42L)]
    [InlineData("9223372036854775807", long.MaxValue)]
    [InlineData("9223372036854775808", null)]
    [InlineData("18446744073709551621", null)]
    [InlineData("92233720368547758070", null)]
    [InlineData("", null)]
    [InlineData("+5", null)]
    [InlineData("5 ", null)]
    [InlineData("5,5", null)]
    public void A_number_has_only_digits_and_does_not_overflow(string text, long? expected) =>
        Assert.Equal(expected, HttpSyntax.TryParseNumber(Encoding.ASCII.GetBytes(text), out long number) ? number : null);
}
