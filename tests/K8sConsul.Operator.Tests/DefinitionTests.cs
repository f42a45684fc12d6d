using K8sConsul.Crds;

namespace K8sConsul.Operator.Tests;

public sealed class DefinitionTests
{
    [Fact]
    public void Definitions_below_crds_are_those_of_the_types() => Assert.All(DefinitionWriter.Files(), file => Assert.True(
        File.ReadAllText(Checkout.File("crds/" + file.Name)) == file.Yaml,
        $"crds/{file.Name} is not what the types say: dotnet run --project operator/K8sConsul.Crds"));
}
