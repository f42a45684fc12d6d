using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Server.Certificates;

namespace K8sConsul.Server.Tests.Certificates;

public sealed class KeyDescriptionTests
{
    [Theory]
    [InlineData("nistP256", 256)]
    [InlineData("nistP384", 384)]
    [InlineData("nistP521", 521)]
    public void A_key_has_the_size_of_its_curve(string curve, int bits)
    {
        using var key = ECDsa.Create(ECCurve.CreateFromFriendlyName(curve));

        Assert.Equal(("ec", bits), CaKey.Describe(new PublicKey(key)));
    }

    [Fact]
    public void A_key_on_another_curve_is_not_supported()
    {
        using var key = ECDsa.Create(ECCurve.CreateFromFriendlyName("secp256k1"));

        Assert.False(CaKey.IsSupported(new PublicKey(key)));
    }
}
