WITH touch AS (
  SELECT creative, amount, row_number() OVER (PARTITION BY order_id ORDER BY shown_at DESC) AS recency
  FROM sales JOIN customers USING (customer_id) JOIN users USING (email) JOIN impressions USING (user_id)
  WHERE brand = 'acme' AND sold_at >= '2026-10-05' AND sold_at < '2026-12-14'
    AND shown_at <= sold_at AND shown_at > sold_at - interval '14 days'
)
SELECT creative, count(*) AS conversions, sum(amount) AS revenue
FROM touch WHERE recency = 1
GROUP BY 1 ORDER BY 1;
