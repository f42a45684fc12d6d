using System.Text.Json;
using System.Text.Json.Serialization;

namespace K8sConsul.Api.Json;

/// <summary>Writes a time in UTC as Go does, without zeros at the end of the fraction.</summary>
public sealed class GoTimeConverter : JsonConverter<DateTimeOffset>
{
    public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.GetDateTimeOffset();

    public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) =>
        writer.WriteStringValue(RecordJson.Time(value));
}
