using System.Text.Json.Serialization;

namespace K8sConsul.Cli.Commands.Nomad;

[JsonSourceGenerationOptions(WriteIndented = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
[JsonSerializable(typeof(ProxyBootstrap))]
[JsonSerializable(typeof(NomadRules))]
internal sealed partial class NomadJson : JsonSerializerContext;
