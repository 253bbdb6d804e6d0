using System.Buffers;
using System.Text.Json;
using BenchmarkDotNet.Attributes;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Perf.Micro;

/// <summary>Measures the generated codecs on a service nodes request and its reply, in msgpack and JSON.</summary>
[MemoryDiagnoser]
public class ReplyBenchmarks
{
    private const int Rows = 100;

    private readonly ArrayBufferWriter<byte> _output = new(256 * 1024);
    private readonly ServiceSpecificRequest _request = new() { Datacenter = "dc1", ServiceName = "web", Token = "secret" };
    private RpcResult<IReadOnlyList<ServiceInstance>> _reply;
    private byte[] _encodedReply = [];
    private byte[] _encodedRequest = [];

    [GlobalSetup]
    public void Setup()
    {
        _reply = RpcResult<IReadOnlyList<ServiceInstance>>.Ok([.. Enumerable.Range(0, Rows).Select(Instance)], RpcSamples.Meta);
        WriteReply();
        _encodedReply = _output.WrittenSpan.ToArray();
        WriteRequest();
        _encodedRequest = _output.WrittenSpan.ToArray();
    }

    [Benchmark]
    public int WriteReply()
    {
        _output.ResetWrittenCount();
        CatalogMethods.ServiceNodes.WriteReply(new MsgPackWriter(_output), _reply);
        return _output.WrittenCount;
    }

    [Benchmark]
    public int ReadReply()
    {
        var reader = new MsgPackReader(_encodedReply);
        return CatalogMethods.ServiceNodes.ReadReply(ref reader).Value.Count;
    }

    [Benchmark]
    public int WriteRequest()
    {
        _output.ResetWrittenCount();
        CatalogMethods.ServiceNodes.WriteRequest(new MsgPackWriter(_output), _request);
        return _output.WrittenCount;
    }

    [Benchmark]
    public int ReadRequest()
    {
        var reader = new MsgPackReader(_encodedRequest);
        return CatalogMethods.ServiceNodes.ReadRequest(ref reader).ServiceName.Length;
    }

    [Benchmark]
    public int ShowInstances()
    {
        _output.ResetWrittenCount();
        using var writer = new Utf8JsonWriter(_output, JsonLayout.Compact);
        writer.WriteStartArray();
        foreach (ServiceInstance instance in _reply.Value) RecordJson.Write(writer, instance);
        writer.WriteEndArray();
        writer.Flush();
        return _output.WrittenCount;
    }

    [Benchmark]
    public int ShowAgentServices()
    {
        _output.ResetWrittenCount();
        using var writer = new Utf8JsonWriter(_output, JsonLayout.Compact);
        writer.WriteStartArray();
        foreach (ServiceInstance instance in _reply.Value) AgentServiceJson.Write(writer, instance.Service, "dc1");
        writer.WriteEndArray();
        writer.Flush();
        return _output.WrittenCount;
    }

    private static ServiceInstance Instance(int number) => new(
        new Node { Id = $"1a398628-670f-d947-4e1d-{number:d12}", Name = $"node-{number}", Address = "10.0.0.1", Datacenter = "dc1" },
        new NodeService
        {
            Id = $"web-{number}",
            Service = "web",
            Port = 8080,
            Tags = ["v1", "primary"],
            Meta = SortedMap<string>.Create([new("version", "1")]),
            Weights = ServiceWeights.Default,
            CreateIndex = 100_000,
            ModifyIndex = 123_456,
        });
}
