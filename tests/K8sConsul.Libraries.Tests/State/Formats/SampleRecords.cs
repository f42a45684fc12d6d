using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.State.Tests.Formats;

/// <summary>Builds records in which every field up to a format version is set.</summary>
/// <param name="varied">A field that gets another value than it has in other samples.</param>
internal sealed class SampleRecords(FormatVersion version, PropertyInfo? varied = null)
{
    /// <summary>One sample of each kind of the type, and more where a field can hold several kinds.</summary>
    public IEnumerable<object> Of(Type type) => FormatInventory.KindsOf(type)
        .Where(kind => FormatInventory.SinceOf(kind) <= version && kind != typeof(OpaqueEntry))
        .SelectMany(OfKind);

    private IEnumerable<object> OfKind(Type kind)
    {
        (PropertyInfo Field, object?[] Values)[] fields = [.. FormatInventory.FieldsOf(kind).Select(field => (field, ValuesOf(field)))];
        int count = fields.Select(static field => field.Values.Length).DefaultIfEmpty(1).Max();
        for (int i = 0; i < count; i++)
        {
            object record = Create(kind);
            foreach ((PropertyInfo field, object?[] values) in fields.Where(static field => field.Values.Length > 0))
            {
                field.SetValue(record, values[i % values.Length]);
            }

            yield return record;
        }
    }

    /// <summary>The constructor runs, so that the fields of later versions have their defaults.</summary>
    public static object Create(Type kind) => kind.GetConstructors().FirstOrDefault() is { } constructor
        ? constructor.Invoke([.. constructor.GetParameters().Select(static p => p.ParameterType == typeof(string) ? "" : null)])
        : RuntimeHelpers.GetUninitializedObject(kind);

    private object?[] ValuesOf(PropertyInfo field)
    {
        if (FormatInventory.SinceOf(field) > version)
        {
            return [];
        }

        bool isVaried = varied is not null && field.HasSameMetadataDefinitionAs(varied);
        bool isJson = field.GetCustomAttribute<FieldAttribute>()?.Codec == "Opaque"
            || field.GetCustomAttribute<ValuesAttribute>() is { AreJsonKeys: true };
        string? added = AddedValue(FormatInventory.ValuesOf(field));
        if (isJson)
        {
            return [$$"""{"{{added ?? "k"}}":{{(isVaried ? 2 : 1)}}}"""];
        }

        if (added is not null && !isVaried)
        {
            return field.PropertyType == typeof(string) ? [added] : [new[] { added }];
        }

        return [.. ValuesOf(field.PropertyType, isVaried)];
    }

    /// <summary>An enumerated value that exactly this version added, if there is one.</summary>
    private string? AddedValue(ValueSet? values) =>
        version == FormatVersion.Initial ? null : values?.Names.FirstOrDefault(value => values.RequiredBy(value) == version);

    private IEnumerable<object?> ValuesOf(Type type, bool isVaried)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (FormatInventory.IsRecord(type))
        {
            return Of(type);
        }

        if (type.Name.StartsWith(nameof(IReadOnlyDictionary<,>), StringComparison.Ordinal))
        {
            var map = (IDictionary)Activator.CreateInstance(typeof(Dictionary<,>).MakeGenericType(type.GenericTypeArguments))!;
            map["k"] = ValuesOf(type.GenericTypeArguments[1], isVaried).First();
            return [map];
        }

        if (type.IsArray || type.IsInterface)
        {
            Type element = type.GetElementType() ?? type.GenericTypeArguments[0];
            object?[] items = [.. ValuesOf(element, isVaried)];
            var list = Array.CreateInstance(element, items.Length);
            Array.Copy(items, list, items.Length);
            return [list];
        }

        return [Scalar(type, isVaried)];
    }

    private static object Scalar(Type type, bool isVaried)
    {
        int number = isVaried ? 2 : 1;
        string text = isVaried ? "y" : "x";
        object[] samples =
        [
            text, !isVaried, (byte)number, number, (long)number, (ulong)number, (double)number, TimeSpan.FromSeconds(number),
            new GoDuration(number), DateTimeOffset.UnixEpoch.AddDays(number), StringMap.Of(("k", text)), (RestoreStep)number,
            isVaried ? CommandType.AclRoleDelete : CommandType.AclTokenDelete, (MigrationMode)number,
            KeyValuePair.Create<string, IReadOnlyList<string>>("k", [text]),
        ];
        return Array.Find(samples, type.IsInstanceOfType) ?? throw new NotSupportedException($"Add a sample of {type} here.");
    }
}
