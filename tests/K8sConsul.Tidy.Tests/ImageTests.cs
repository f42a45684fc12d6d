namespace K8sConsul.Tidy.Tests;

public sealed class ImageTests
{
    /// <summary>No test machine has a kernel in FIPS mode, on which OpenSSL would find no provider without this variable.</summary>
    [Fact]
    public void The_image_turns_off_the_FIPS_detection_of_OpenSSL()
    {
        string lastStage = File.ReadAllText(Checkout.File("Dockerfile")).Split("\nFROM ")[^1];

        Assert.Contains("\nENV OPENSSL_FORCE_FIPS_MODE=0\n", lastStage, StringComparison.Ordinal);
    }
}
