using System.Net;
using System.Text.Json;
using Redoubt.Control.Environments;
using Redoubt.Control.Streams;
using Redoubt.Processes;

namespace Redoubt.Streaming.Tests.Engine;

public sealed class OptionsTests
{
    private static readonly StreamEnvironment Valid = new()
    {
        Definition = new StreamDefinition { Name = "s", Id = Guid.NewGuid(), Database = "app", TopicPrefix = "s", Folder = "/events" },
        Primary = "[::1]:5432",
        Gateway = "",
        ReaderSocket = "/run/reader/reader.sock",
        HttpListen = "127.0.0.1:8080",
        Drop = false,
    };

    [Fact]
    public void What_the_supervisor_and_the_operator_write_is_read()
    {
        var options = Read(Valid);
        Assert.Equal(
            (Valid.Definition.Id, new DnsEndPoint("::1", 5432), null, false),
            (options.Definition.Id, options.Primary, options.Gateway, options.Drop));
        Assert.True(Read(Valid with { Drop = true }).Drop);
    }

    [Fact]
    public void A_stream_that_would_send_its_password_in_clear_text_only_starts_to_drop_its_slot()
    {
        var kafka = new KafkaTarget { Brokers = ["k:1"], SaslMechanism = "PLAIN" };
        var stream = Valid with { Definition = Valid.Definition with { Folder = null, Kafka = kafka } };

        Assert.Contains("clear text", Assert.Throws<ConfigurationException>(() => Read(stream)).Message, StringComparison.Ordinal);
        Assert.True(Read(stream with { Drop = true }).Drop);
    }

    [Fact]
    public void A_definition_that_release_0_2_0_would_misread_is_no_definition_for_it()
    {
        var plain = Valid.Definition;
        var kafka = plain with { Folder = null, Kafka = new KafkaTarget { Brokers = ["k:1"], SaslMechanism = "SCRAM-SHA-256" } };
        StreamDefinition[] later =
        [
            plain with { DecimalHandling = DecimalHandlings.AsString }, plain with { SkipTruncates = true },
            kafka with { Kafka = kafka.Kafka! with { ReplicationFactor = 2 } }, kafka with { Kafka = kafka.Kafka with { SaslUser = "u" } },
        ];

        Assert.Equal(plain.Id, AsReleased(plain)!.Id);
        Assert.All(later, stream =>
        {
            Assert.Throws<JsonException>(() => AsReleased(stream));
            Assert.Equivalent(stream, Read(Valid with { Definition = stream }).Definition, strict: true);
        });
        Assert.Null(Read(Valid).Generation);
        Assert.Equal(7, Read(Valid, Variables.StreamGeneration, "7").Generation);

        static StreamDefinition? AsReleased(StreamDefinition stream) =>
            JsonSerializer.Deserialize(StreamFormats.Write(stream), StreamJson.Default.StreamDefinition);
    }

    [Theory]
    [InlineData(Variables.StreamDefinition, """{"format":99,"definition":{}}""")]
    [InlineData(Variables.StreamGeneration, "-1")]
    [InlineData(Variables.StreamDefinition, "")]
    [InlineData(Variables.StreamDefinition, "null")]
    [InlineData(Variables.StreamDefinition, "{")]
    [InlineData(Variables.StreamDefinition, """{"name":"s"}""")]
    [InlineData(
        Variables.StreamDefinition, """{"name":"s","id":"0c0ffee0-0000-4000-8000-000000000001","database":"d","topicPrefix":"p"}""")]
    [InlineData(Variables.StreamPrimary, "host")]
    [InlineData(Variables.StreamGateway, "host:0")]
    [InlineData(Variables.ReaderSocket, "reader.sock")]
    [InlineData(Variables.StreamDrop, "yes")]
    [InlineData("REDOUBT_STREAM_BATCH_BYTES", "10")]
    [InlineData("REDOUBT_STREAM_SNAPSHOT_WORKERS", "0")]
    public void An_invalid_setting_is_named(string variable, string value) =>
        Assert.StartsWith(
            variable, Assert.Throws<ConfigurationException>(() => Read(Valid, variable, value)).Message, StringComparison.Ordinal);

    private static StreamOptions Read(StreamEnvironment environment, string? variable = null, string? value = null)
    {
        var variables = environment.ToVariables().ToDictionary();
        return StreamOptions.Read(new Settings([], name => name == variable ? value : variables.GetValueOrDefault(name)));
    }
}
