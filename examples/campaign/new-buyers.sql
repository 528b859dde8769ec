WITH buyer AS (
  SELECT email, min(sold_at) AS first_bought, max(sold_at) AS last_bought
  FROM sales JOIN customers USING (customer_id) WHERE brand = 'acme' GROUP BY 1
), reached AS (
  SELECT email, min(shown_at) AS first_shown FROM impressions JOIN users USING (user_id) GROUP BY 1
)
SELECT first_bought > first_shown AS is_new, count(*) AS buyers
FROM buyer JOIN reached USING (email) WHERE last_bought > first_shown
GROUP BY 1 ORDER BY 1;
