using System.Buffers;
using System.Text;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Contracts.Tests;

public sealed class GoJsonWriterTests
{
    /// <summary>Such a number can be in a provider's key set or in a claim.</summary>
    [Fact]
    public void A_number_that_does_not_fit_a_float_is_written_as_it_was_read()
    {
        var output = new ArrayBufferWriter<byte>();
        new GoJsonWriter(output, pretty: false).Value(GoJsonParser.Parse("[1e999, -2E+400, 1.50e2]"u8));
        Assert.Equal("[1e999,-2E+400,150]", Encoding.UTF8.GetString(output.WrittenSpan));
    }

    /// <summary>.NET has an exponent for small and large numbers at other limits than Go.</summary>
    [Theory]
    [InlineData(0.0, "0")]
    [InlineData(-0.25, "-0.25")]
    [InlineData(0.0001, "0.0001")]
    [InlineData(0.000001, "0.000001")]
    [InlineData(1e-7, "1e-7")]
    [InlineData(1e14, "100000000000000")]
    [InlineData(1e20, "100000000000000000000")]
    [InlineData(1e21, "1e+21")]
    public void A_float_has_the_form_that_Go_gives_it(double value, string expected)
    {
        var output = new ArrayBufferWriter<byte>();
        new GoJsonWriter(output, pretty: false).Number(value);
        Assert.Equal(expected, Encoding.UTF8.GetString(output.WrittenSpan));
    }
}
