namespace ActorBroker.Tests.StoredData.Writer;

/// <summary>Writes exchanges that have a topic, and sinks.</summary>
internal static class Routes
{
    public static async Task WriteExchangesAsync(Brokers brokers)
    {
        await Topics.CreateAsync(brokers, "invoices", "unsorted", "audit", "reports");
        await brokers.RunAllAsync(
            "exchanges create sales --type topic --partitions 2 --alternate unsorted",
            "exchanges bind sales invoices --key *.paid");
        await Topics.ProduceAsync(brokers, "sales", ("eu.paid", "1"), ("us.paid", "2"), ("asia.paid", "3"), ("eu.open", "4"));
        await Topics.ReadAsync(brokers, "invoices", 3);
        await Topics.ReadAsync(brokers, "unsorted", 1);
    }

    public static async Task WriteMoreExchangesAsync(Brokers brokers)
    {
        await brokers.RunAllAsync(
            "exchanges create files --type headers",
            "exchanges bind files reports --header format=pdf",
            "exchanges create obsolete --type fanout",
            "exchanges bind obsolete audit",
            "exchanges delete obsolete");
#if !SINCE_7
        // No such actor runs, so the record waits in the exchange.
        await brokers.RunAllAsync("exchanges create mail --type fanout", "exchanges bind mail /user/mailer");
        await Topics.ProduceAsync(brokers, "mail", ("k", "unsent"));
#endif
    }

    public static async Task WriteSinksAsync(Brokers brokers)
    {
        await Topics.CreateAsync(brokers, "orders");
        await Topics.ProduceAsync(brokers, "orders", ("k", "1"), ("k", "2"));
        // The dashboard has no such page, so this sink keeps retrying its first batch.
        await brokers.RunAllAsync(
            "sinks create archive --topic orders --format jsonl --linger-ms 100",
            $"sinks create billing --topic orders --url http://127.0.0.1:{brokers.Ports.Http}/missing?a=1&b=2 --batch-records 7");
        await brokers.UntilAsync(
            ["sinks", "list"],
            list => list.Split('\n') is [_, var archive, var billing, ..] && archive.TrimEnd().EndsWith(" 0")
                && billing.Contains("failing"));
    }
}
