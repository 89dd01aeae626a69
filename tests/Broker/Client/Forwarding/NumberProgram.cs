using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Client.Connections;

namespace ActorBroker.Tests.Broker.Client.Forwarding;

/// <summary>A program for <see cref="KilledProgramTests"/>: stores numbers until it is killed, and prints each one that is
/// stored.</summary>
internal static class NumberProgram
{
    public const string Topic = "numbers";
    private const int Keys = 8;

    /// <param name="args">The broker's port, the store's folder, and the first number; without a number it only forwards what is
    /// stored.</param>
    public static async Task Main(string[] args)
    {
        await using var client = new KafkaClient(new([new("127.0.0.1", int.Parse(args[0], CultureInfo.InvariantCulture))]));
        await using var store = new LocalStore(client, new(args[1]) { Flush = false });
        if (args.Length == 2)
        {
            await store.FlushAsync();
            return;
        }
        var first = long.Parse(args[2], CultureInfo.InvariantCulture);
        await Task.WhenAll(Enumerable.Range(0, Keys).Select(key => StoreAsync(store.CreateProducer<string>(), key, first + key)));
    }

    private static async Task StoreAsync(StoreAndForwardProducer<string> numbers, int key, long first)
    {
        for (var number = first; ; number += Keys)
        {
            await numbers.SendAsync(new(Topic, $"k{key}", $"{number}"));
            Console.WriteLine(number);
            if (Random.Shared.Next(10) == 0) await Task.Delay(Random.Shared.Next(5));
        }
    }
}
