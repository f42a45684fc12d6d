using System.Buffers;
using System.Collections;
using System.Reflection;
using K8sConsul.MessagePack;
using static K8sConsul.Mesh.Tests.Samples;

namespace K8sConsul.Mesh.Tests;

public sealed class SerializationTests
{
    public static TheoryData<string> TypedKinds =>
        [.. ConfigEntryKinds.Names.Where(kind => ConfigEntryKinds.Empty(kind, "a") is not OpaqueEntry)];

    [Theory]
    [InlineData("service-defaults a 'mesh_gateway':[{'MODE':'local'}],'external_sni':5", "{'Mode':'local'},'Expose':{},'ExternalSNI':'5'")]
    [InlineData("service-defaults a 'UpstreamConfig':{'Defaults':{'Limits':{'MaxConnections':0}}}", "'Limits':{'MaxConnections':0}")]
    [InlineData("service-defaults a 'UpstreamConfig':{'Defaults':{'PassiveHealthCheck':{'Interval':'1s'}}}", "'Interval':1000000000")]
    [InlineData("service-defaults a 'Namespace':'default','Partition':'','Hash':7,'RateLimits':{'InstanceLevel':{}}", "'Protocol':''")]
    [InlineData("service-resolver a 'ConnectTimeout':90000000000", "'ConnectTimeout':'1m30s'")]
    [InlineData("service-resolver a 'ConnectTimeout':9223372036854775807", "'2562047h47m16.8547758s'")]
    [InlineData("service-resolver a 'subsets':[{'b':[{'only_passing':'true'}]},{'a':{}}]", "{'a':{},'b':{'OnlyPassing':true}}")]
    [InlineData("service-splitter a 'splits':{'weight':'33.333'}", "'Splits':[{'Weight':33.33}]")]
    [InlineData("proxy-defaults global 'config':{'Keep_Case':[{'a':null}]}", "'Config':{'Keep_Case':[{'a':null}]}")]
    [InlineData("exported-services default 'Services':[{},{'Consumers':{'peer_name':'p'}}]", "[]},{'Name':'','Consumers':[{'Peer'")]
    [InlineData("sameness-group a 'Rules':[{'X':0}]", "'Name':'a','Rules':[{'X':0}]")]
    public void Input_is_lenient_and_output_is_canonical(string entry, string expected) =>
        Assert.Contains(expected, Text(Unpack(Pack(Entry(entry)))), StringComparison.Ordinal);

    [Theory]
    [InlineData(" ", "EOF")]
    [InlineData("{}", "does not contain a kind/Kind key")]
    [InlineData("{'Kind':1}", "not a string")]
    [InlineData("{'kind':'x'}", "invalid config entry kind: x")]
    [InlineData("{'Kind':'service-router','Routes':[{'Match':{'x':1}}]}", "invalid config key \"Routes[0].Match.x\"")]
    [InlineData("{'Kind':'service-router','Routes':[{'Match':3}]}", "'Routes[0].Match' expected a map, got 'float64'")]
    [InlineData("{'Kind':'service-resolver','ConnectTimeout':'x'}", "time: invalid duration")]
    [InlineData("{'Kind':'service-splitter','Splits':{'Weight':'NaN'}}", "cannot parse")]
    [InlineData("{'Kind':'ingress-gateway','Listeners':{'Port':4294967297}}", "out of range")]
    [InlineData("{'Kind':'service-router','Routes':[{'Destination':{'NumRetries':'x'}}]}", "parse 'Routes[0].Destination.NumRetries'")]
    [InlineData("{'Kind':'mesh','ModifyIndex':-1}", "cannot parse 'ModifyIndex' as uint")]
    [InlineData("{'Kind':'mesh','Name':'a','name':'b'}", "more than once")]
    [InlineData("{'Kind':'mesh','Namespace':'team'}", "Enterprise")]
    [InlineData("{'Kind':'mesh','Name':1e999}", "out of range")]
    [InlineData(@"{'Kind':'\ud800'}", "surrogate")]
    public void Bad_input_is_explained(string json, string error) =>
        AssertError(error, Assert.Throws<MeshFormatException>(() => MeshJson.ParseEntry(Json(json))).Message);

    /// <summary>The file holds the config entry records of a snapshot that Consul 1.8.7 wrote.</summary>
    [Fact]
    public void Records_of_Consul_are_read()
    {
        var reader = new MsgPackReader(File.ReadAllBytes(Checkout.File("tests/K8sConsul.Libraries.Tests/Mesh/Testdata/entries-1.8.7.bin")));
        List<ConfigEntry> entries = [];
        while (!reader.AtEnd)
        {
            entries.Add(MeshPack.ReadEntry(ref reader));
        }

        Assert.Equal(9, entries.Count);
        Assert.All(entries, entry => Assert.Null(entry.Validate()));
        Assert.All(
            ["{'n':5,'o':{'a':[1.5,'x']},'protocol':'http'}", "'Weight':33.33,", "'RequestTimeout':'2s'", "{'*':{'Datacenters':['dc2']}}"],
            part => Assert.Contains(part, Text(entries), StringComparison.Ordinal));
    }

    [Theory]
    [MemberData(nameof(TypedKinds))]
    public void Every_field_survives_both_formats(string kind)
    {
        var random = new Random(1);
        for (int i = 0; i < 30; i++)
        {
            ConfigEntry entry = RandomEntry(kind, random);
            string expected = Dump(entry);
            Assert.Equal(expected, Dump(MeshJson.ParseEntry(MeshJson.Serialize(entry))));
            Assert.Equal(expected, Dump(Unpack(Pack(entry))));
            Assert.True(entry.Normalize().HasSameContent(entry.Normalize().Normalize() with { ModifyIndex = 99 }));
        }

        // Independent of the code under test.
        static string Dump(object entry) => System.Text.Json.JsonSerializer.Serialize(entry);
    }

    [Theory]
    [MemberData(nameof(TypedKinds))]
    [Searched]
    public void Damaged_input_is_refused_or_usable(string kind)
    {
        var random = new Random(FreshSeed.Or(2));
        for (int i = 0; i < 150; i++)
        {
            ConfigEntry entry = RandomEntry(kind, random);
            bool isJson = i % 2 == 0;
            byte[] bytes = isJson ? MeshJson.Serialize(entry) : Pack(entry);
            bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            if (Record.Exception(() => entry = isJson ? MeshJson.ParseEntry(bytes, strict: false) : Unpack(bytes)) is { } failure)
            {
                Assert.IsType(isJson ? typeof(MeshFormatException) : typeof(MsgPackFormatException), failure);
                continue;
            }

            Assert.NotEqual(string.Empty, entry.Normalize().Validate(), StringComparer.Ordinal);
            Assert.NotEqual(string.Empty, ConfigEntryGraph.CheckWrite(Entries(AllHttp), entry), StringComparer.Ordinal);
            Assert.True(entry.HasSameContent(Unpack(Pack(entry))));
        }
    }

    private static byte[] Pack(ConfigEntry entry)
    {
        var buffer = new ArrayBufferWriter<byte>();
        MeshPack.WriteEntry(new MsgPackWriter(buffer), entry);
        return buffer.WrittenSpan.ToArray();
    }

    private static ConfigEntry Unpack(byte[] bytes)
    {
        var reader = new MsgPackReader(bytes);
        return MeshPack.ReadEntry(ref reader);
    }

    private static ConfigEntry RandomEntry(string kind, Random random) =>
        (ConfigEntry)RandomValue(ConfigEntryKinds.Empty(kind, "a").GetType(), random)
            with { Name = ConfigEntryKinds.FixedName(kind) ?? "a" };

    private static object RandomValue(Type type, Random random) => type.Name switch
    {
        "String" => random.Pick("", "a", "*", "/ä"),
        "Object" => random.Pick<object>("", 1L, 1.5, false),
        "Boolean" => random.Pick(true, false),
        "Int32" => random.Pick(0, -1, int.MaxValue),
        "UInt64" => random.Pick(0UL, ulong.MaxValue),
        "Double" => random.Pick(0, 33.33, 100),
        "TimeSpan" => TimeSpan.FromTicks(random.Next()),
        "DateTimeOffset" => DateTimeOffset.UnixEpoch.AddTicks(random.Next()),
        "Nullable`1" => RandomValue(type.GenericTypeArguments[0], random),
        _ => RandomComposite(type, random),
    };

    private static object RandomComposite(Type type, Random random)
    {
        switch (type.GenericTypeArguments)
        {
            case [var item]:
                var list = Array.CreateInstance(item, 1);
                list.SetValue(RandomValue(item, random), 0);
                return list;
            case [var key, var value]:
                var map = (IDictionary)Activator.CreateInstance(typeof(Dictionary<,>).MakeGenericType(key, value))!;
                map[RandomValue(key, random)] = RandomValue(value, random);
                return map;
            default:
                object record = Activator.CreateInstance(type)!;
                foreach (PropertyInfo property in type.GetProperties().Where(property => property.CanWrite && random.Next(4) > 0))
                {
                    bool isTenancy = property.DeclaringType == typeof(TenantReference);
                    property.SetValue(record, isTenancy ? MeshNames.Default : RandomValue(property.PropertyType, random));
                }

                return record;
        }
    }
}
