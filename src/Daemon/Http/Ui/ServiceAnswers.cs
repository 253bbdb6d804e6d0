using System.Text.Json;
using Consul.Fast.Daemon.Calls;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Ui;

/// <summary>Answers with one form of the list of all services. All tabs share one answer, which is compressed once.</summary>
internal sealed class ServiceAnswers<T>
{
    private readonly Func<IReadOnlyList<CheckServiceNode>, IReadOnlyList<GatewayService>, IReadOnlyList<T>> _sum;
    private readonly Action<Utf8JsonWriter, IReadOnlyList<T>> _writeAll;
    private readonly ServiceListing<T> _listing;
    private readonly ListAnswerCache<CheckServiceNode> _shared;

    public ServiceAnswers(
        AnswerMemory memory,
        Func<IReadOnlyList<CheckServiceNode>, IReadOnlyList<GatewayService>, IReadOnlyList<T>> sum,
        Func<T, string> nameOf,
        Action<Utf8JsonWriter, T> write)
    {
        _sum = sum;
        _writeAll = ReadAnswers.ListWriter(write);
        _listing = new(sum, nameOf, write);
        _shared = new(memory, (writer, instances) => _listing.Write(writer, instances, links: []), ReadAnswers.SameRows);
        memory.Join(_listing.Forget);
    }

    public ValueTask SendAsync(
        HttpExchange exchange, QueryRequest read, IReadOnlyList<CheckServiceNode> instances, IReadOnlyList<GatewayService> links)
    {
        // Rows from another server are new each time.
        if (exchange.IsPretty || !read.IsAnsweredHere)
            return exchange.JsonListAsync(instances, (writer, all) => _writeAll(writer, _sum(all, links)));
        return links.Count == 0
            ? _shared.SendAsync(exchange, read, read.Datacenter, instances)
            : exchange.JsonListAsync(instances, (writer, all) => _listing.Write(writer, all, links));
    }
}
