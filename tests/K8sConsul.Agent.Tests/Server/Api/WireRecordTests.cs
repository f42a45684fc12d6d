using System.Buffers;
using System.Reflection;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Records;

namespace K8sConsul.Api.Tests;

/// <summary>Checks the generated code against the declarations: finds each field by reflection, and sets it alone.</summary>
public sealed class WireRecordTests
{
    public static TheoryData<Type> Records =>
        [.. typeof(ServiceRecord).Assembly.GetTypes().Where(static type => type.IsDefined(typeof(WireRecordAttribute)))];

    [Theory]
    [MemberData(nameof(Records))]
    public void Every_field_is_compared_versioned_and_survives_both_formats(Type record) =>
        typeof(WireRecordTests).GetMethod(nameof(Verify), BindingFlags.NonPublic | BindingFlags.Static)!
            .MakeGenericMethod(record).CreateDelegate<Action>()();

    private static void Verify<T>()
        where T : IWireRecord<T>
    {
        Assert.Equal(Since(typeof(T)), T.Empty.RequiredVersion());
        Assert.All(Fields(typeof(T)), property =>
        {
            var value = (T)With(typeof(T), property);
            FieldAttribute options = Options(property);
            Assert.Equal(property.Name is "CreateIndex" or "ModifyIndex", value.IsSame(T.Empty));
            Assert.Equal(FormatVersions.Max(Since(typeof(T)), Since(property)), value.RequiredVersion());
            Assert.Equal(Pack(Since(property) > FormatVersion.Initial ? T.Empty : value), Pack(value.ForVersion(FormatVersion.Initial)));
            Assert.NotEqual(Pack(T.Empty), Pack(value));

            var reader = new MsgPackReader(Pack(value));
            Assert.Equal(Pack(value), Pack(T.Read(ref reader)));
            Assert.True(ThroughJson(value).IsSame(options.NoJson ? T.Empty : value));
        });
    }

    private static byte[] Pack<T>(T value)
        where T : IWireRecord<T>
    {
        var bytes = new ArrayBufferWriter<byte>();
        T.Write(new MsgPackWriter(bytes), value);
        return bytes.WrittenSpan.ToArray();
    }

    private static T ThroughJson<T>(T value)
    {
        var bytes = new ArrayBufferWriter<byte>();
        typeof(ApiFields).GetMethod("Write", [typeof(GoJsonWriter), typeof(T), typeof(JsonForm)])!
            .Invoke(null, [new GoJsonWriter(bytes, pretty: false), value, JsonForm.None]);
        return (T)typeof(ApiFields).GetMethod("Read" + typeof(T).Name)!.Invoke(null, [GoJsonParser.Parse(bytes.WrittenSpan), JsonPlace.Root])!;
    }

    private static FormatVersion Since(MemberInfo member) => member.GetCustomAttribute<SinceAttribute>()?.Version ?? FormatVersion.Initial;

    private static FieldAttribute Options(PropertyInfo property) => property.GetCustomAttribute<FieldAttribute>() ?? new();

    private static IEnumerable<PropertyInfo> Fields(Type record) =>
        record.GetProperties().Where(static property => property.CanWrite && Options(property) is { Transient: false, InputOnly: false });

    private static object With(Type record, PropertyInfo property)
    {
        object copy = record.GetMethod("ForVersion")!.Invoke(record.GetProperty("Empty")!.GetValue(null), [FormatVersion.Initial])!;
        property.SetValue(copy, Options(property).Codec == "Opaque" ? """{"a":1}""" : Sample(property.PropertyType));
        return copy;
    }

    private static object Sample(Type type)
    {
        if (type.IsDefined(typeof(WireRecordAttribute)))
        {
            return With(type, Fields(type).First(static property => !Options(property).NoJson));
        }

        if (type.IsInterface)
        {
            var list = Array.CreateInstance(type.GenericTypeArguments[0], 1);
            list.SetValue(Sample(type.GenericTypeArguments[0]), 0);
            return list;
        }

        object[] samples =
            ["x", true, 7, 7L, 7UL, TimeSpan.FromSeconds(7), StringMap.Of(("k", "v")), KeyValuePair.Create<string, IReadOnlyList<string>>("k", ["v"])];
        return samples.Single(type.IsInstanceOfType);
    }
}
