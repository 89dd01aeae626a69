using System.Diagnostics;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;

namespace ActorBroker.Tests.Benchmarks.Disks;

/// <summary>A producer that sends a batch about each millisecond without waiting, so that a stall counts for every batch in it.</summary>
internal static class SteadyProducer
{
    /// <summary>Measures the time from each send to its acknowledgement. The topic must exist.</summary>
    public static async Task<Percentiles> RunAsync(int port, string topic, int partitions, int batchBytes, int batches)
    {
        using var socket = new FrameSocket(port);
        byte[][] frames = [.. Enumerable.Range(0, partitions).Select(partition => KafkaFrames.Produce(topic, partition, batchBytes, -1))];
        var sent = new long[batches];
        var micros = new double[batches];
        await Task.WhenAll(Latency.OnThread(Send), Latency.OnThread(Receive));
        return new(micros);

        void Send()
        {
            for (var i = 0; i < batches; i++)
            {
                Thread.Sleep(1); // This sets the producer's rate.
                Volatile.Write(ref sent[i], Stopwatch.GetTimestamp());
                socket.Send(frames[i % partitions]);
            }
        }

        void Receive()
        {
            for (var i = 0; i < batches; i++)
            {
                ProduceAgainstSocketToFile.Check(socket.Receive());
                micros[i] = Stopwatch.GetElapsedTime(Volatile.Read(ref sent[i])).TotalMicroseconds;
            }
        }
    }
}
