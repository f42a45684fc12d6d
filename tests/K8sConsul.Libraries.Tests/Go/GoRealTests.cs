using System.Globalization;

namespace K8sConsul.Go.Tests;

public sealed class GoRealTests
{
    /// <summary>The texts are those of Go's <c>%v</c> and <c>strconv.FormatFloat(value, 'g', -1, 64)</c>.</summary>
    [Theory]
    [InlineData(0, "0", "0")]
    [InlineData(-1.5, "-1.5", "-1.5")]
    [InlineData(0.30000000000000004, "0.30000000000000004", "0.30000000000000004")]
    [InlineData(100, "100", "100")]
    [InlineData(0.0001, "0.0001", "0.0001")]
    [InlineData(0.000012, "1.2e-05", "1.2e-05")]
    [InlineData(1234567.5, "1.2345675e+06", "1234567.5")]
    [InlineData(1.2345678901234567e+20, "1.2345678901234567e+20", "123456789012345670000")]
    [InlineData(1e21, "1e+21", "1e+21")]
    [InlineData(1e-300, "1e-300", "1e-300")]
    [InlineData(double.PositiveInfinity, "+Inf", "+Inf")]
    public void Fractions_read_as_in_Go(double value, string inFormatG, string inFormatV)
    {
        Assert.Equal(inFormatG, GoReal.Format(value, exponentMax: 6));
        Assert.Equal(inFormatV, GoReal.Format(value));
    }

    [Theory]
    [SearchedData(1)]
    public void No_digit_is_lost(int seed)
    {
        var random = new Random(seed);
        for (int i = 0; i < 10_000; i++)
        {
            double value = BitConverter.Int64BitsToDouble(random.NextInt64());
            Assert.Equal(value, double.IsFinite(value) ? double.Parse(GoReal.Format(value), CultureInfo.InvariantCulture) : value);
        }
    }
}
