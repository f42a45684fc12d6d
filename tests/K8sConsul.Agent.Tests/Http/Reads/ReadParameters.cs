using System.Reflection;
using System.Reflection.Emit;
using K8sConsul.Agent.Http;
using K8sConsul.Api;

namespace K8sConsul.Agent.Tests.Http.Reads;

/// <summary>The names of the query parameters. They are found in the compiled code, so that a new one is tested too.</summary>
internal static class ReadParameters
{
    private const BindingFlags Declared =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    /// <summary>An instruction with a metadata token, whose last byte is the kind of the token.</summary>
    private const int InstructionBytes = 5;
    private const byte StringToken = 0x70;

    private static readonly (string Name, string Method)[] _lookups =
    [
        .. from assembly in new[] { typeof(ApiQuery).Assembly, typeof(HttpApiServer).Assembly }
           from type in assembly.GetTypes()
           from method in type.GetMethods(Declared).Concat<MethodBase>(type.GetConstructors(Declared))
           from lookup in LookupsIn(method)
           select lookup,
    ];

    /// <summary>Those that a handler reads all values of.</summary>
    public static IReadOnlyList<string> Repeatable { get; } =
        [.. _lookups.Where(lookup => lookup.Method == nameof(ApiQuery.All)).Select(lookup => lookup.Name).Distinct().Order()];

    /// <summary>All names that the code looks up as constants, and those that this read declares or has.</summary>
    public static string[] Of(ReadTarget target) =>
    [
        .. _lookups.Select(lookup => lookup.Name)
            .Concat(target.Route.Find("GET")!.Parameters ?? [])
            .Concat(ApiQuery.Parse(target.Query)!.Parameters.Select(parameter => parameter.Key))
            .Distinct()
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>Finds each constant string that is passed directly to a method of <see cref="ApiQuery"/>.</summary>
    private static IEnumerable<(string, string)> LookupsIn(MethodBase method)
    {
        byte[] code = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        Type[]? typeArguments = method.DeclaringType!.GetGenericArguments();
        Type[]? methodArguments = method.IsGenericMethod ? method.GetGenericArguments() : null;
        for (int at = 0, next = InstructionBytes; next + InstructionBytes <= code.Length; at++, next++)
        {
            if (code[at] == OpCodes.Ldstr.Value && code[next - 1] == StringToken && code[next] == OpCodes.Callvirt.Value
                && method.Module.ResolveMethod(BitConverter.ToInt32(code, next + 1), typeArguments, methodArguments) is { } called
                && called.DeclaringType == typeof(ApiQuery))
            {
                yield return (method.Module.ResolveString(BitConverter.ToInt32(code, at + 1)), called.Name);
            }
        }
    }
}
