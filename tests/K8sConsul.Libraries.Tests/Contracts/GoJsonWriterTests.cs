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
}
