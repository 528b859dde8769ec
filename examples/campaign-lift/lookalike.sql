-- The retailers' shoppers, and whether the club chose them for its autumn campaign
SELECT email,
  email IN (SELECT email FROM brand.contact WHERE campaign = 'autumn' AND arm = 'sent') AS chosen,
  least(count(*), 1000) AS lines,
  least(count(*) FILTER (WHERE category = 'COFFEE'), 10) AS coffees
FROM retail.purchase GROUP BY email;
