using System.Text.Json.Serialization;

namespace Consul.Fast.Extensions;

/// <summary>The generated JSON codecs of the agent's requests, responses and events.</summary>
[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, Converters = [typeof(GoDurationConverter)])]
[JsonSerializable(typeof(bool))]
[JsonSerializable(typeof(string))]
[JsonSerializable(typeof(KvEntry[]))]
[JsonSerializable(typeof(KvVersion[]))]
[JsonSerializable(typeof(KvRollback))]
[JsonSerializable(typeof(KvResync))]
[JsonSerializable(typeof(KvCommit))]
[JsonSerializable(typeof(HealthInstance[]))]
[JsonSerializable(typeof(HealthResync))]
[JsonSerializable(typeof(HealthCommit))]
[JsonSerializable(typeof(StreamError))]
[JsonSerializable(typeof(ServiceDefinition))]
[JsonSerializable(typeof(CheckUpdate))]
internal sealed partial class AgentJson : JsonSerializerContext;
